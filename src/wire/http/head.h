// The head of a request or an answer, and the lines between chunks (RFC 9112). Private to http. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::http {

// It points into what was received.
struct Head {
  std::string_view first;                         // line
  std::map<std::string, std::string_view> lines;  // by name, in small letters; the first of each
  size_t bytes = 0;
  std::string_view fault;  // for which a request is refused: it is not read alike everywhere

  std::string_view line(const std::string& name) const {
    const auto found = lines.find(name);
    return found == lines.end() ? std::string_view() : found->second;
  }
};

// Nothing: it is not whole yet. Errors: limit.
Result<std::optional<Head>> read_head(BytesView received);
// Nothing: the line gives none.
std::optional<size_t> chunk_size(std::string_view line);

std::unexpected<Error> malformed(std::string_view why);

std::string in_small_letters(std::string_view text);

}  // namespace conclave::http
