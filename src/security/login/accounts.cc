#include "security/login/accounts.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"

namespace conclave::login {
namespace {

// Whose line is it? Empty: nobody's.
std::string_view user_of(std::string_view line) {
  line = trimmed(line);
  return line.starts_with('#') ? std::string_view() : trimmed(line.substr(0, line.find(':')));
}

}  // namespace

Result<> check_user_name(std::string_view name) {
  const auto wrong = [](std::string_view what) { return fail(ErrorKind::invalid_argument, std::string(what)); };
  if (name.empty()) return wrong("the user name is empty");
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; };
  if (name.contains(':') || std::ranges::any_of(name, is_control)) {
    return wrong("a user name must not contain a colon or control characters");
  }
  if (name.starts_with('#') || trimmed(name).size() != name.size()) {
    return wrong("a user name must not begin with #, or begin or end with a space");
  }
  return {};
}

Result<Accounts> Accounts::read(std::string_view text) {
  Accounts accounts;
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = trimmed(take_line(&text));
    if (line.empty() || line.starts_with('#')) continue;
    const auto wrong = [&](std::string_view what) {
      return fail(ErrorKind::invalid_argument, fmt::format("line {}: {}", number, what));
    };
    const size_t colon = line.find(':');
    if (colon == std::string_view::npos) return wrong("expected NAME:HASH, as written by `conclave user add`");
    const std::string_view name = user_of(line);
    if (auto good = check_user_name(name); !good) return wrong(good.error().message);
    auto hash = PasswordHash::parse(trimmed(line.substr(colon + 1)));
    if (!hash) return wrong(hash.error().message);
    if (!accounts.hashes_.emplace(name, *std::move(hash)).second) {
      return wrong(fmt::format("user {} is listed twice", name));
    }
  }
  return accounts;
}

bool Accounts::know(std::string_view user, BytesView password) const {
  const auto found = hashes_.lower_bound(user);
  if (found != hashes_.end() && found->first == user) return found->second.fits(password);
  // Somebody's hash is tried, always the same one's for this name: costs may differ.
  if (!hashes_.empty()) (void)(found == hashes_.end() ? hashes_.begin() : found)->second.fits(password);
  return false;
}

std::string Accounts::mark_of(std::string_view user) const {
  const auto found = hashes_.find(user);
  return found == hashes_.end() ? std::string() : found->second.text();
}

std::vector<std::string> Accounts::names() const {
  std::vector<std::string> names;
  names.reserve(hashes_.size());
  for (const auto& [name, hash] : hashes_) names.push_back(name);
  return names;
}

std::string with_account(std::string_view text, std::string_view user, const PasswordHash* hash) {
  std::string out;
  const auto write = [&] {
    if (hash != nullptr) out += fmt::format("{}:{}\n", user, hash->text());
    hash = nullptr;
  };
  while (!text.empty()) {
    const std::string_view line = take_until('\n', &text);  // other lines stay as they are
    if (user_of(line) == user) {
      write();
    } else {
      out.append(line).append("\n");
    }
  }
  write();
  return out;
}

}  // namespace conclave::login
