#include "registry/memory.h"

#include <fmt/format.h>

#include "base/codec/text.h"
#include "env/whole_file.h"

namespace conclave::registry {
namespace {

constexpr std::string_view kFile = "member";
constexpr std::string_view kBegin = "member ";
constexpr size_t kBytesMax = 64 << 10;

}  // namespace

Result<Memory> read_memory(env::Files& files) {
  const auto exists = files.exists(kFile);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return Memory();
  const auto file = files.open(kFile, env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  const auto text = (*file)->read_at(0, kBytesMax);
  if (!text) return std::unexpected(text.error());

  Memory memory;
  for (std::string_view rest = *text; !rest.empty();) {
    const std::string_view line = take_until('\n', &rest);
    if (memory.id != gossip::MemberId()) {
      memory.others.emplace_back(line);
      continue;
    }
    const bool is_ours = line.starts_with(kBegin);
    if (is_ours) memory.id = gossip::MemberId(parse_hex<uint64_t>(line.substr(kBegin.size())).value_or(0));
    if (memory.id == gossip::MemberId()) {
      return fail(ErrorKind::corrupt, fmt::format("the file {} does not begin with a member id", kFile));
    }
  }
  if (memory.id != gossip::MemberId()) return memory;
  return fail(ErrorKind::corrupt, fmt::format("the file {} is empty", kFile));
}

Result<> write_memory(env::Files& files, const Memory& memory) {
  std::string text = fmt::format("{}{:016x}\n", kBegin, memory.id.value);
  for (const std::string& other : memory.others) text += other + "\n";
  return env::write_whole(files, kFile, text);
}

}  // namespace conclave::registry
