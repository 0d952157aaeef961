import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.*;

/**
 * Reads one properties file in hex from each line of standard input, as Kafka's Utils.loadProps
 * does. Prints for each a line of KEY=VALUE in hex of UTF-16, or "invalid".
 */
public class Load {
    public static void main(String[] args) throws IOException {
        HexFormat hex = HexFormat.of();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        StringBuilder out = new StringBuilder();
        for (String line; (line = in.readLine()) != null; out.append('\n')) {
            Properties file = new Properties();
            try {
                file.load(new ByteArrayInputStream(hex.parseHex(line)));
            } catch (IllegalArgumentException e) {
                out.append("invalid");
                continue;
            }
            for (String key : file.stringPropertyNames()) {
                key.chars().forEach(c -> out.append(hex.toHexDigits((char) c)));
                out.append('=');
                file.getProperty(key).chars().forEach(c -> out.append(hex.toHexDigits((char) c)));
                out.append(' ');
            }
        }
        System.out.print(out);
    }
}
