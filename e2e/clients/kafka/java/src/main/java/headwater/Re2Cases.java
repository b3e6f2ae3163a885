package headwater;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Prints a file of pattern cases with the results of RE2/J, the library that Kafka uses. */
public final class Re2Cases {
  private Re2Cases() {}

  public static void main(String[] args) throws IOException {
    var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    var lines = Files.readAllLines(Path.of(args[0]));
    var texts = lines.get(0).replace("\\n", "\n").split("\t");
    out.println(lines.get(0));
    for (var line : lines.subList(1, lines.size())) {
      var pattern = line.substring(line.indexOf('\t') + 1);
      out.println(result(pattern, texts) + "\t" + pattern);
    }
  }

  private static String result(String pattern, String[] texts) {
    try {
      var compiled = Pattern.compile(pattern);
      var result = new StringBuilder();
      for (var text : texts) {
        result.append(compiled.matches(text) ? '1' : '0');
      }
      return result.toString();
    } catch (PatternSyntaxException e) {
      return "invalid";
    }
  }
}
