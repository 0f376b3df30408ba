// JSON (RFC 8259) below the messages: its tokens, strings, and where one object of a stream ends. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace conclave::wire::etcd {

// Appends it in quotes. Bytes that are no UTF-8 become U+FFFD.
void write_json_string(std::string_view text, Bytes* out);

// After the first fault it is at the end of the text, and every read gives nothing.
class JsonScanner {
 public:
  explicit JsonScanner(std::string_view text) : rest_(text) {}

  // The first character of the next token; 0 at the end.
  char peek();
  // Takes it if it is next.
  bool take(char sign);
  void expect(char sign);
  // Valid until the next one.
  std::string_view string();
  // A number, true, false or null, as it stands there.
  std::string_view word();
  // Any value with up to so many levels.
  void skip_value(int depth);

  bool ok() const { return fault_.empty(); }
  const std::string& fault() const { return fault_; }
  void fail(std::string why);

 private:
  void unescape();

  std::string_view rest_;
  std::string unescaped_;
  std::string fault_;
};

// Cuts a text that arrives in pieces into the objects that follow each other in it.
class JsonSplitter {
 public:
  // How many of these bytes complete an object; nothing: it goes on. What is no object ends at once, for its reader to
  // refuse.
  std::optional<size_t> end_in(std::string_view piece);
  // Something other than white space has come since the last end.
  bool begun() const { return depth_ > 0; }

 private:
  size_t depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
};

}  // namespace conclave::wire::etcd
