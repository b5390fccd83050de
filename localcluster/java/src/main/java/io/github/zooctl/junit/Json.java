package io.github.zooctl.junit;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** A minimal codec for zooctl's compact JSON. A JSON library could conflict with the user's dependencies. */
final class Json {
  private final String text;
  private int at;

  private Json(String text) { this.text = text; }

  static String write(Object value) {
    if (value instanceof Map<?, ?> fields) {
      var object = new StringJoiner(",", "{", "}");
      for (var field : fields.entrySet()) object.add(write(field.getKey()) + ":" + write(field.getValue()));
      return object.toString();
    } else if (value instanceof List<?> items) {
      var list = new StringJoiner(",", "[", "]");
      for (var item : items) list.add(write(item));
      return list.toString();
    } else if (value instanceof Number || value instanceof Boolean) {
      return value.toString();
    }
    var string = new StringBuilder("\"");
    for (char c : value.toString().toCharArray()) string.append(c < ' ' || c > '~' || c == '"' || c == '\\' ? String.format("\\u%04x", (int) c) : c);
    return string.append('"').toString();
  }

  static Map<String, Object> read(String line) { return cast(new Json(line).value()); }

  @SuppressWarnings("unchecked")
  static <T> T cast(Object value) { return (T) value; }

  private Object value() {
    if (skip('{')) {
      var object = new LinkedHashMap<String, Object>();
      for (; !skip('}'); skip(',')) {
        var name = (String) value();
        skip(':');
        object.put(name, value());
      }
      return object;
    } else if (skip('[')) {
      var list = new ArrayList<Object>();
      for (; !skip(']'); skip(',')) list.add(value());
      return list;
    } else if (skip('"')) {
      var string = new StringBuilder();
      while (!skip('"')) string.append(skip('\\') ? escaped() : text.charAt(at++));
      return string.toString();
    }
    int start = at;
    while (",]}".indexOf(text.charAt(at)) < 0) at++;
    var word = text.substring(start, at);
    if (word.equals("true") || word.equals("false")) return Boolean.valueOf(word);
    if (word.contains(".") || word.contains("e")) return Double.valueOf(word);
    return word.equals("null") ? null : Long.valueOf(word);
  }

  private char escaped() {
    if (skip('u')) return (char) Integer.parseInt(text, at, at += 4, 16);
    return "\b\f\n\r\t\"\\/".charAt("bfnrt\"\\/".indexOf(text.charAt(at++)));
  }

  private boolean skip(char c) {
    boolean found = text.charAt(at) == c;
    if (found) at++;
    return found;
  }
}
