#include "group/record.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/codec/base64.h"
#include "base/codec/escape.h"
#include "base/codec/text.h"

namespace conclave::group {
namespace {

constexpr std::string_view kFirstLine = "conclave group 1";

std::string line_of(std::string_view word, const Listed& listed) {
  std::string address;
  for (const char c : escape_line(listed.who.address)) address += c == ' ' ? "%20" : std::string(1, c);
  return fmt::format("{} {:016x} {} {} {} {}\n", word, listed.who.id.value, address, listed.since, listed.number,
                     escape_line(listed.who.name));
}

std::optional<Listed> parse_listed(std::string_view line) {
  const auto id = parse_hex<uint64_t>(take_until(' ', &line));
  auto address = unescape_line(take_until(' ', &line));
  const auto since = parse_number<uint64_t>(take_until(' ', &line));
  const auto number = parse_number<uint64_t>(take_until(' ', &line));
  auto name = unescape_line(line);
  if (!id || !address || !since || !number || !name) return std::nullopt;
  if (address->size() > kNameMax || name->size() > kNameMax) return std::nullopt;
  return Listed{.who = {.id = MemberId(*id), .name = *std::move(name), .address = *std::move(address)},
                .number = *number,
                .since = *since};
}

// `number`: of the line, from 1. The first four are always the same ones.
bool parse_line(size_t number, std::string_view line, View* view) {
  if (number == 1) return line == kFirstLine;
  const std::string_view word = take_until(' ', &line);
  if (number == 2 || number == 3) {
    const auto value = parse_number<uint64_t>(line, number == 2 ? 1 : 0);
    (number == 2 ? view->number : view->order) = value.value_or(0);
    return value && word == (number == 2 ? "view" : "order");
  }
  if (number == 4) {
    auto key = base64_decode(line);
    if (word != "key" || !key || key->size() != kKeyBytes) return false;
    view->key = *std::move(key);
    return true;
  }
  if (word != "member" && word != "former") return false;
  auto& list = word == "member" ? view->members : view->former;
  auto listed = parse_listed(line);
  if (!listed || list.size() == (word == "member" ? kMembersMax : kFormerMax)) return false;
  list.push_back(*std::move(listed));
  return true;
}

}  // namespace

std::string path_of(std::string_view name) {
  return name.starts_with('/') ? std::string(name) : fmt::format("{}/{}", kDirectory, name);
}

bool is_record(std::string_view path) {
  constexpr std::string_view kBefore = "/groups/";
  return path.starts_with(kBefore) && path.size() > kBefore.size() && !path.substr(kBefore.size()).contains('/');
}

std::string to_text(const View& view) {
  std::string text =
      fmt::format("{}\nview {}\norder {}\nkey {}\n", kFirstLine, view.number, view.order, base64_encode(view.key));
  for (const Listed& listed : view.members) text += line_of("member", listed);
  for (const Listed& listed : view.former) text += line_of("former", listed);
  return text;
}

Result<View> parse_view(std::string_view text) {
  View view;
  for (size_t number = 1; !text.empty(); ++number) {
    const bool is_whole = text.contains('\n');
    if (!parse_line(number, take_until('\n', &text), &view) || !is_whole) {
      return fail(ErrorKind::corrupt, fmt::format("line {} of the group record is not recognized", number));
    }
  }
  if (view.key.empty()) return fail(ErrorKind::corrupt, "the file does not contain the member list of a process group");
  return view;
}

}  // namespace conclave::group
