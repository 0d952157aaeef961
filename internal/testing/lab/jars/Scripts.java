import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Runs each line of a file as a main class with its arguments, which tabs separate. A class that fails ends the JVM. */
public class Scripts {
  public static void main(String[] args) throws Exception {
    for (String line : Files.readAllLines(Path.of(args[0]))) {
      String[] words = line.split("\t");
      Class.forName(words[0]).getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(words, 1, words.length));
    }
    System.exit(0);
  }
}
