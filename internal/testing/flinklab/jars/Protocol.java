import java.util.HashMap;
import java.util.Map;

/** How a test and a program talk: arguments are NAME=VALUE, and answers are marked lines. */
final class Protocol {
    private Protocol() {}

    static Map<String, String> arguments(String[] args) {
        Map<String, String> out = new HashMap<>();
        for (String arg : args) {
            String[] pair = arg.split("=", 2);
            out.put(pair[0], pair[1]);
        }
        return out;
    }

    static void say(String line) {
        // A library may be in the middle of a line.
        System.out.print("\n@flinklab " + line + "\n");
        System.out.flush();
    }
}
