#include "cli/command/print_text.h"

#include <string>
#include <unistd.h>

#include "base/printing/printable.h"

namespace conclave::cli {

void print_text(FILE* file, std::string_view text) {
  const std::string shown = file == stderr || isatty(fileno(file)) != 0 ? printable_lines(text) : std::string(text);
  fwrite(shown.data(), 1, shown.size(), file);
  fflush(file);
}

}  // namespace conclave::cli
