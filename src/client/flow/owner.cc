#include "client/flow/owner.h"

#include <fmt/format.h>

#include "base/codec/text.h"
#include "env/whole_file.h"
#include "flow/record.h"

namespace conclave::flow {
namespace {

constexpr std::string_view kFile = "process";
constexpr std::string_view kTitle = "conclave flow process 1";
constexpr size_t kBytesMax = 64 << 10;

}  // namespace

std::string to_text(const Owner& owner) {
  return fmt::format("{}\nflow {}\nname {}\nplace {:016x}\n", kTitle, owner.flow, owner.name, owner.place);
}

Result<Owner> parse_owner(std::string_view text) {
  const auto corrupt = [] {
    return fail(ErrorKind::corrupt, "the owner file of the flow's data directory is malformed");
  };
  if (take_line(&text) != kTitle) return corrupt();
  Owner owner;
  while (!text.empty()) {
    std::string_view line = take_line(&text);
    const std::string_view field = take_until(' ', &line);
    if (field == "flow") owner.flow = line;
    if (field == "name") owner.name = line;
    if (field == "place") owner.place = parse_hex<uint64_t>(line).value_or(0);
  }
  if (owner.flow.empty() || !is_name(owner.name) || owner.place == 0) return corrupt();
  return owner;
}

Result<Owner> read_owner(env::Files& files) {
  const auto there = files.exists(kFile);
  if (!there) return std::unexpected(there.error());
  if (!*there) return fail(ErrorKind::not_found, "no flow process has used this data directory");
  const auto file = files.open(kFile, env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  const auto text = (*file)->read_at(0, kBytesMax);
  if (!text) return std::unexpected(text.error());
  auto owner = parse_owner(*text);
  if (!owner) return fail(owner.error().kind, fmt::format("{}: {}", kFile, owner.error().message));
  return owner;
}

Result<Owner> open_owner(env::Files& files, env::Entropy& entropy, const std::string& flow, const Name& name) {
  auto owner = read_owner(files);
  if (!owner && owner.error().kind == ErrorKind::not_found) {
    Owner fresh{.flow = flow, .name = name, .place = entropy.u64() | 1};
    if (auto written = env::write_whole(files, kFile, to_text(fresh)); !written) {
      return std::unexpected(written.error());
    }
    return fresh;
  }
  if (!owner) return owner;
  if (owner->flow != flow || owner->name != name) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("the directory belongs to the process `{}` of {}, not to `{}` of {}", owner->name,
                            owner->flow, name, flow));
  }
  return owner;
}

}  // namespace conclave::flow
