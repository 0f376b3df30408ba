// Finds the objects of a JSON text, in whatever way they follow each other: one a line, spread over lines, in a list.
// Lines that begin with # or // are comments. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace conclave::cli {

// "line 7: why".
std::unexpected<Error> wrong_line(size_t line, std::string_view why);

class JsonObjects {
 public:
  // More of the text, in UTF-8 with line feeds; but for the last part it ends with a line. What next() gave is gone.
  void add(std::string_view text);
  // From the first brace of the next object to its last one; empty: it has not come to its end. What is between is not
  // read yet.
  Result<std::string_view> next();
  // That was all. Error: something has no end.
  Result<> end() const;
  // Where the object that came last begins, from 1.
  size_t line() const { return object_line_; }

 private:
  Result<std::string_view> take_object();

  std::string text_;  // from the object on that is being read
  size_t at_ = 0;
  size_t begin_ = 0;  // of the object
  size_t depth_ = 0;  // of braces; 0: between two objects
  bool in_quotes_ = false;
  size_t line_ = 1;
  size_t object_line_ = 0;
  size_t list_line_ = 0;  // where the list around the objects begins; 0: there is none
};

}  // namespace conclave::cli
