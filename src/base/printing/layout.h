// How reports and help are laid out. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace conclave {

inline constexpr size_t kScreenWidth = 80;  // where nothing tells another one

// Rows of cells, each made printable, and each column as wide as its widest cell. REQUIRES: every row has as many cells
// as the first.
std::string columns_text(const std::vector<std::vector<std::string>>& cells);

// Lines that are too wide are broken between words. What follows goes on below the second column, if the line has one
// (two spaces or more stand before it), otherwise below its first word. A word that is too long stays whole.
std::string wrapped(std::string_view text, size_t width);

}  // namespace conclave
