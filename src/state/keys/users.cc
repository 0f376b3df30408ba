#include "state/keys/users.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/checksum.h"
#include "state/keys/codec_parts.h"
#include "state/keys/operations.h"

namespace conclave::keys {
namespace {

using Kind = UsersChange::Kind;

constexpr size_t kHashedAtOnceBytes = 4096;

auto same_span_as(const Permission& wanted) {
  return [&wanted](const Permission& one) { return one.key == wanted.key && one.range_end == wanted.range_end; };
}

void grant(const Permission& permission, Users::Role* role) {
  const auto known = std::ranges::find_if(*role, same_span_as(permission));
  if (known != role->end()) {
    known->access = permission.access;
  } else {
    role->insert(std::ranges::upper_bound(*role, permission.key, {}, &Permission::key), permission);
  }
}

// Sets `*end` to the first key after the span. REQUIRES: the span is not open.
void end_of(Span span, Bytes* end) {
  end->assign(span.is_one_key() ? span.key : span.end);
  if (span.is_one_key()) end->push_back('\0');
}

void put_role(Encoder& out, std::string_view name, const Users::Role& role) {
  out.bytes(name);
  out.varint(role.size());
  for (const Permission& permission : role) codec::put(out, permission);
}

void put_user(Encoder& out, std::string_view name, const Users::User& user) {
  out.bytes(name);
  out.bytes(user.password);
  out.varint(user.roles.size());
  for (const std::string& role : user.roles) out.bytes(role);
}

size_t encoded_size(std::string_view name, const Users::User& user) {
  Bytes bytes;
  Encoder out(&bytes);
  put_user(out, name, user);
  return bytes.size();
}

}  // namespace

std::string_view to_string(Kind kind) {
  constexpr std::array<std::string_view, 11> kWords{"enable authentication",
                                                    "disable authentication",
                                                    "add user",
                                                    "delete user",
                                                    "change password",
                                                    "grant role",
                                                    "revoke role",
                                                    "add role",
                                                    "delete role",
                                                    "grant permission",
                                                    "revoke permission"};
  return std::to_underlying(kind) < kWords.size() ? kWords[std::to_underlying(kind)] : "unknown user or role operation";
}

uint64_t Users::User::mark() const {
  return xxh3_64(password);
}

const Users::User* Users::find(std::string_view name) const {
  const auto user = users_.find(name);
  return user == users_.end() ? nullptr : &user->second;
}

Code Users::check(const UsersChange& change) const {
  const bool adds = change.kind == Kind::add_user || change.kind == Kind::grant_role || change.kind == Kind::add_role ||
                    change.kind == Kind::grant_permission;
  const size_t added = change.user.size() + change.role.size() + change.password.size() + change.permission.key.size() +
                       change.permission.range_end.size();
  if (adds && bytes_ + added > kBytesMax) return Code::too_many_users;
  if (change.kind == Kind::disable) return Code::ok;
  if (change.kind == Kind::enable) {
    const User* const root = find(kRoot);
    if (root == nullptr) return Code::no_root_user;
    if (!root->roles.contains(kRoot)) return Code::no_root_role;
  } else if (const Code code = change.kind < Kind::add_role ? check_user(change) : check_role(change);
             code != Code::ok) {
    return code;
  }
  // It has no code of its own, since replicas of earlier releases could not decode that verdict.
  return locks_out(change) ? Code::invalid_user_change : Code::ok;
}

// U2
bool Users::locks_out(const UsersChange& change) const {
  const bool demotes = change.kind == Kind::delete_user || (change.kind == Kind::revoke_role && change.role == kRoot) ||
                       (change.kind == Kind::change_password && change.password.empty());
  if (change.kind != Kind::enable && !(enabled_ && demotes)) return false;
  return std::ranges::none_of(users_, [&](const auto& named) {
    const auto& [name, user] = named;
    return !(demotes && name == change.user) && !user.password.empty() && user.roles.contains(kRoot);
  });
}

Code Users::check_user(const UsersChange& change) const {
  const User* const user = find(change.user);
  if (change.kind == Kind::add_user) {
    return change.user.empty() ? Code::no_user_given : user != nullptr ? Code::user_exists : Code::ok;
  }
  const bool ends_root = change.kind == Kind::delete_user || (change.kind == Kind::revoke_role && change.role == kRoot);
  if (enabled_ && change.user == kRoot && ends_root) return Code::invalid_user_change;  // U1
  if (user == nullptr) return Code::user_not_found;
  if (change.kind == Kind::grant_role && change.role != kRoot && !roles_.contains(change.role)) {
    return Code::role_not_found;
  }
  return change.kind == Kind::revoke_role && !user->roles.contains(change.role) ? Code::role_not_granted : Code::ok;
}

Code Users::check_role(const UsersChange& change) const {
  const auto role = roles_.find(change.role);
  if (change.kind == Kind::add_role) {
    return change.role.empty() ? Code::no_role_given : role != roles_.end() ? Code::role_exists : Code::ok;
  }
  if (enabled_ && change.kind == Kind::delete_role && change.role == kRoot) return Code::invalid_user_change;  // U1
  const Permission& permission = change.permission;
  const Span span = span_of(permission);
  const bool is_valid = !(span.key.empty() && span.is_one_key()) && !span.is_empty() &&
                        permission.access >= Access::read && permission.access <= Access::read_write;
  if (change.kind == Kind::grant_permission && !is_valid) return Code::invalid_user_change;
  if (role == roles_.end()) return Code::role_not_found;
  const bool lacks =
      change.kind == Kind::revoke_permission && std::ranges::none_of(role->second, same_span_as(permission));
  return lacks ? Code::permission_not_granted : Code::ok;
}

void Users::apply(const UsersChange& change) {
  if (revision_ != 1) bytes_ -= bytes_around(change);
  switch (change.kind) {
    case Kind::enable:
    case Kind::disable:
      enabled_ = change.kind == Kind::enable;
      break;
    case Kind::add_user:
    case Kind::change_password:
      users_[change.user].password = change.password;
      break;
    case Kind::delete_user:
      users_.erase(change.user);
      break;
    case Kind::grant_role:
      users_.at(change.user).roles.insert(change.role);
      break;
    case Kind::revoke_role:
      users_.at(change.user).roles.erase(change.role);
      break;
    case Kind::add_role:
      roles_.try_emplace(change.role);
      break;
    case Kind::delete_role:
      roles_.erase(change.role);
      for (auto& [name, user] : users_) {
        if (!user.roles.contains(change.role)) continue;
        bytes_ -= encoded_size(name, user);
        user.roles.erase(change.role);
        bytes_ += encoded_size(name, user);
      }
      break;
    case Kind::grant_permission:
      grant(change.permission, &roles_.at(change.role));
      break;
    case Kind::revoke_permission:
      std::erase_if(roles_.at(change.role), same_span_as(change.permission));
      break;
  }
  ++revision_;
  bytes_ += bytes_around(change);
  if (change.kind >= Kind::add_role) index_role(change.role);
  digest_.reset();
  if (bytes_ < kHashedAtOnceBytes) digest();
}

size_t Users::bytes_around(const UsersChange& change) const {
  Bytes part;
  Encoder out(&part);
  out.boolean(enabled_);
  for (const uint64_t number : {revision_, roles_.size(), users_.size()}) out.varint(number);
  if (const auto role = roles_.find(change.role); role != roles_.end()) put_role(out, role->first, role->second);
  const User* const user = change.kind < Kind::add_role ? find(change.user) : nullptr;
  return part.size() + (user == nullptr ? 0 : encoded_size(change.user, *user));
}

uint64_t Users::digest() const {
  if (!digest_) digest_ = xxh3_64(encoded());
  return *digest_;
}

Code Users::admit(const Caller& caller) const {
  if (!enabled_ || caller.is_cell) return Code::ok;
  if (caller.user.empty()) return Code::no_user_given;
  const User* const user = find(caller.user);
  return user != nullptr && user->mark() == caller.mark ? Code::ok : Code::invalid_token;
}

bool Users::is_root(const Caller& caller) const {
  return !enabled_ || caller.is_cell || find(caller.user)->roles.contains(kRoot);
}

bool Users::permits(const Caller& caller, Access access, Span span) const {
  if (is_root(caller)) return true;
  SpanSet parts;  // Several roles may each cover a part of the span.
  Bytes end;
  for (const std::string& name : find(caller.user)->roles) {
    const Role& role = roles_.at(name);
    const RoleIndex& index = indexes_.at(name);
    const std::vector<Run>& runs = access == Access::read ? index.read : index.write;
    auto run =
        std::ranges::partition_point(runs, [&](Run one) { return span_of(role[one.last]).ends_before(span.key); });
    for (; run != runs.end(); ++run) {
      const BytesView first = role[run->first].key;
      const Span last = span_of(role[run->last]);
      const bool covers_start = first <= span.key;
      if (covers_start && (last.is_open() || span.is_one_key())) return true;
      if (!covers_start && span.ends_before(first)) break;
      last.is_open() ? static_cast<void>(end = last.end) : end_of(last, &end);
      if (covers_start && span.ends_before(end)) return true;
      parts.add({first, end});
    }
  }
  return parts.covers(span);
}

void Users::index_role(const std::string& name) {
  if (const auto old = indexes_.extract(name)) index_bytes_ -= old.mapped().memory_bytes;
  const auto found = roles_.find(name);
  if (found == roles_.end()) return;
  const auto runs_without = [&role = found->second](Access excluded) {
    std::vector<Run> runs;
    Bytes end;  // of the last run
    for (uint32_t at = 0; at < role.size(); ++at) {
      const Span span = span_of(role[at]);
      if (role[at].access == excluded || span.is_empty()) continue;
      if (runs.empty() || span.key > end) {
        runs.push_back({at, at});
      } else if (span.ends_before(end)) {
        continue;
      }
      runs.back().last = at;
      if (span.is_open()) break;
      end_of(span, &end);
    }
    return runs;
  };
  RoleIndex& index = indexes_[name] = {.read = runs_without(Access::write), .write = runs_without(Access::read)};
  index.memory_bytes =
      2 * sizeof(RoleIndex) + name.size() + (index.read.capacity() + index.write.capacity()) * sizeof(Run);
  index_bytes_ += index.memory_bytes;
}

bool Users::is_intact() const {
  return revision_ == 1 || !digest_ || xxh3_64(encoded()) == digest_;
}

Bytes Users::encoded() const {
  Bytes all;
  Encoder out(&all);
  out.boolean(enabled_);
  out.varint(revision_);
  out.varint(roles_.size());
  for (const auto& [name, role] : roles_) put_role(out, name, role);
  out.varint(users_.size());
  for (const auto& [name, user] : users_) put_user(out, name, user);
  return all;
}

Users Users::decode(Decoder& in) {
  Users users;
  users.enabled_ = in.boolean();
  users.revision_ = in.varint();
  for (size_t roles = in.count(2); roles > 0 && in.ok(); --roles) {
    Role& role = users.roles_[in.string()];
    for (size_t n = in.count(3); n > 0 && in.ok(); --n) codec::get(in, &role.emplace_back());
  }
  for (size_t count = in.count(3); count > 0 && in.ok(); --count) {
    User& user = users.users_[in.string()];
    user.password = in.string();
    for (size_t n = in.count(); n > 0 && in.ok(); --n) {
      const std::string& role = *user.roles.insert(in.string()).first;
      if (role != kRoot && !users.roles_.contains(role)) in.fault();
    }
  }
  const bool is_fresh = !users.enabled_ && users.users_.empty() && users.roles_.empty();
  if (users.revision_ == 1 && !is_fresh) in.fault();
  if (users.revision_ == 1) return users;
  for (const auto& [name, role] : users.roles_) users.index_role(name);
  const Bytes all = users.encoded();
  users.digest_ = xxh3_64(all);
  users.bytes_ = all.size();
  return users;
}

}  // namespace conclave::keys
