#include "frontend/etcd/calls/auth_calls.h"

#include <fmt/format.h>
#include <memory>
#include <utility>

#include "base/checksum.h"
#include "base/codec/base64.h"
#include "frontend/etcd/core/tokens.h"
#include "security/login/bcrypt.h"

namespace conclave::frontend::etcd {
namespace {

api::Status nobody_could_log_in() {
  return {api::StatusCode::failed_precondition,
          "conclave: no user with the role root has a password, so nobody could log in as root. Set a password "
          "first (etcdctl user passwd root), or set etcd.certificate_users"};
}

// Names of the keyspace are any bytes, those of accounts are not.
std::string account_name(std::string_view user) {
  return fmt::format("u{:016x}", xxh3_64(user));
}

// Work after a read barrier is done either at once, in the time of the lane, or by a job with a budget. Each of the two
// is charged half of it.
void charge_answer(const Cell& cell, size_t nanoseconds) {
  env::Jobs& jobs = cell.context().executor.jobs();
  jobs.charge(env::Lane::events, static_cast<int64_t>(nanoseconds / 2));
  jobs.charge(nanoseconds / 2);
}

}  // namespace

AuthCalls::AuthCalls(Cell& cell)
    : cell_(cell),
      passwords_(cell.context().clock, cell.context().executor, cell.context().entropy,
                 cell.context().password_worker) {}

// --- logins

void AuthCalls::authenticate(const CallPtr& call, api::PasswordRequest request) {
  const size_t bytes = request.name.size() + request.password.size();
  cell_.after_sync(call, bytes, [this, call, request = std::move(request)] { check_password(call, request); });
}

void AuthCalls::check_password(const CallPtr& call, const api::PasswordRequest& request) {
  const keys::Users& users = cell_.keyspace().users();
  if (!users.enabled()) return call->finish(api::Trouble::authentication_off);
  charge_answer(cell_, 40 * cost::kUpdate);
  // For a user who cannot log in the hash of root is tried under another name, which takes as long and fails.
  const keys::Users::User* const user = users.find(request.name);
  const bool has_password = user != nullptr && !user->password.empty();
  const std::string name = account_name(request.name);
  auto accounts =
      login::Accounts::read(has_password ? name + ":" + user->password : "root:" + users.find(keys::kRoot)->password);
  if (!accounts || cell_.context().password_worker == nullptr) return call->finish(api::Trouble::authentication_failed);

  const keys::Caller caller{.user = request.name, .mark = has_password ? user->mark() : 0};
  passwords_.check(++logins_, {.user = name, .password = request.password, .address = call->start().address},
                   std::make_shared<const login::Accounts>(*std::move(accounts)),
                   [this, call, caller](login::PasswordChecks::Verdict verdict) {
                     using enum login::PasswordChecks::Verdict;
                     const api::Status status = verdict == good    ? api::Status()
                                                : verdict == later ? status_of(api::Trouble::too_many_requests)
                                                                   : status_of(api::Trouble::authentication_failed);
                     cell_.record(*call, audit::Operation::authenticate, caller.user, status);
                     if (!status.ok()) return call->finish(status);
                     const Context& context = cell_.context();
                     const int64_t expires_ms = context.clock.wall_ms() + cell_.settings().token_lifetime.ms();
                     call->reply(api::AuthenticateResponse{
                         cell_.header(), make_token(context.replica.state().cell_secret(), caller, expires_ms)});
                   });
}

// --- changes

void AuthCalls::change(const CallPtr& call, keys::UsersChange change) {
  std::string words(to_string(change.kind));
  for (const std::string* const name : {&change.user, &change.role}) words += name->empty() ? "" : " " + *name;
  call->count_as_proposal();
  cell_.ask(encode(keys::Request{call->caller(), std::move(change)}),
            [this, call, words = std::move(words)](const Cell::Answer& answer) {
              const bool locks_out = call->method() == api::Method::auth_enable && answer &&
                                     answer->code == keys::Code::invalid_user_change;
              if (locks_out && cell_.settings().certificate_users) return lock_root_password_and_enable(call);
              const api::Status status = locks_out ? nobody_could_log_in() : status_of(answer);
              cell_.record(*call, audit::Operation::change_users, words, status);
              status.ok() ? call->reply(api::HeaderResponse{cell_.header()}) : call->finish(status);
            });
}

// The master insists that root has a password, but here root can log in with a certificate. So it gets a hash that no
// password matches.
void AuthCalls::lock_root_password_and_enable(const CallPtr& call) {
  const keys::UsersChange locked{.kind = Kind::change_password, .user = std::string(keys::kRoot), .password = "!"};
  cell_.ask(encode(keys::Request{call->caller(), locked}), [this, call](const Cell::Answer& answer) {
    const api::Status status = status_of(answer);
    status.ok() && call->is_open() ? change(call, {.kind = Kind::enable}) : call->finish(status);
  });
}

void AuthCalls::add_user(const CallPtr& call, api::UserAddRequest request) {
  keys::UsersChange added{.kind = Kind::add_user, .user = std::move(request.name)};
  if (request.options && request.options->no_password) return change(call, std::move(added));
  if (request.password.empty() && !request.hashed_password.empty())
    return change_with_hash(call, std::move(added), request.hashed_password);
  change_with_password(call, std::move(added), std::move(request.password));
}

void AuthCalls::change_password(const CallPtr& call, api::PasswordRequest request) {
  if (request.password.empty() && !request.hashed_password.empty()) {
    return change_with_hash(call, {.kind = Kind::change_password, .user = std::move(request.name)},
                            request.hashed_password);
  }
  change_with_password(call, {.kind = Kind::change_password, .user = std::move(request.name)},
                       std::move(request.password));
}

// The master decides; but a hash is too costly to be made for a request that it will refuse.
void AuthCalls::change_with_password(const CallPtr& call, keys::UsersChange change, std::string password) {
  const size_t bytes = change.user.size() + password.size();
  cell_.after_sync(call, bytes, [this, call, change = std::move(change), password = std::move(password)]() mutable {
    if (!cell_.admits(*call, true)) return;
    change.password = "!";  // This stands in for the hash, because an empty one would mean removing the password.
    if (const keys::Code code = cell_.keyspace().users().check(change); code != keys::Code::ok)
      return call->finish(code);
    hash_and_change(call, std::move(change), std::move(password));
  });
}

void AuthCalls::hash_and_change(const CallPtr& call, keys::UsersChange change, std::string password) {
  constexpr size_t kHashingMax = 16;
  const Context& context = cell_.context();
  if (hashing_ == kHashingMax || context.password_worker == nullptr)
    return call->finish(api::Trouble::too_many_requests);
  ++hashing_;
  const auto hash = std::make_shared<Result<std::string>>();
  context.password_worker->submit(
      [hash, password = std::move(password), salt = context.entropy.bytes(login::PasswordHash::kSaltBytes),
       cost = context.password_cost, bcrypt_cost = static_cast<int>(cell_.settings().bcrypt_cost)] {
        if (auto bcrypt = bcrypt_cost == 0 ? std::nullopt : login::bcrypt_hash(password, salt, bcrypt_cost)) {
          *hash = *std::move(bcrypt);
          return;
        }
        const auto made = login::PasswordHash::make(password, salt, cost);
        *hash = made ? Result<std::string>(made->text()) : std::unexpected(made.error());
      },
      alive_.guard([this, call, hash, change = std::move(change)]() mutable {
        --hashing_;
        if (!*hash) return call->finish({api::StatusCode::internal, "conclave: " + hash->error().message});
        change.password = **hash;
        if (call->is_open()) this->change(call, std::move(change));
      }));
}

void AuthCalls::change_with_hash(const CallPtr& call, keys::UsersChange change, std::string_view base64) {
  if (cell_.context().replica.state().data_format() < DataFormat::v3) {
    return call->finish({api::StatusCode::unimplemented,
                         "conclave: hashed passwords need a finalized upgrade: run `conclave upgrade finalize`"});
  }
  constexpr size_t kEncodedBytesMax = 512;
  const auto hash =
      login::PasswordHash::parse(base64.size() > kEncodedBytesMax ? Bytes() : base64_decode(base64).value_or(Bytes()));
  if (!hash) {
    return call->finish(
        {api::StatusCode::invalid_argument, "conclave: hashedPassword (Base64): " + hash.error().message});
  }
  change.password = hash->text();
  this->change(call, std::move(change));
}

void AuthCalls::delete_user(const CallPtr& call, const api::NameRequest& request) {
  change(call, {.kind = Kind::delete_user, .user = request.name});
}

void AuthCalls::grant_role(const CallPtr& call, const api::GrantRoleRequest& request) {
  change(call, {.kind = Kind::grant_role, .user = request.user, .role = request.role});
}

void AuthCalls::revoke_role(const CallPtr& call, const api::RevokeRoleRequest& request) {
  change(call, {.kind = Kind::revoke_role, .user = request.name, .role = request.role});
}

void AuthCalls::add_role(const CallPtr& call, const api::NameRequest& request) {
  change(call, {.kind = Kind::add_role, .role = request.name});
}

void AuthCalls::delete_role(const CallPtr& call, const api::RoleRequest& request) {
  change(call, {.kind = Kind::delete_role, .role = request.role});
}

void AuthCalls::grant_permission(const CallPtr& call, const api::GrantPermissionRequest& request) {
  if (!request.perm) return call->finish(api::Trouble::no_permission_given);
  change(call, {.kind = Kind::grant_permission, .role = request.name, .permission = *request.perm});
}

void AuthCalls::revoke_permission(const CallPtr& call, const api::RevokePermissionRequest& request) {
  change(call, {.kind = Kind::revoke_permission,
                .role = request.role,
                .permission = {.key = request.key, .range_end = request.range_end}});
}

// --- reads

void AuthCalls::status(const CallPtr& call) {
  cell_.after_sync(call, 0, [this, raw = call.get()] {
    const keys::Users& users = cell_.keyspace().users();
    raw->reply(api::AuthStatusResponse{cell_.header(), users.enabled(), users.revision()});
  });
}

void AuthCalls::get_user(const CallPtr& call, const api::NameRequest& request) {
  cell_.after_sync(call, request.name.size(), [this, raw = call.get(), name = request.name] { send_user(*raw, name); });
}

void AuthCalls::get_role(const CallPtr& call, const api::RoleRequest& request) {
  cell_.after_sync(call, request.role.size(), [this, raw = call.get(), name = request.role] { send_role(*raw, name); });
}

template <class Response, class Named>
void AuthCalls::send_names(Call& call, const Named& named) const {
  if (!cell_.admits(call, true)) return;
  charge_answer(cell_, cost::kItem * named.size());
  std::vector<std::string> names;
  names.reserve(named.size());
  for (const auto& [name, one] : named) names.push_back(name);
  call.reply(Response{cell_.header(), std::move(names)});
}

void AuthCalls::list_users(const CallPtr& call) {
  cell_.after_sync(
      call, 0, [this, raw = call.get()] { send_names<api::UsersResponse>(*raw, cell_.keyspace().users().users()); });
}

void AuthCalls::list_roles(const CallPtr& call) {
  cell_.after_sync(
      call, 0, [this, raw = call.get()] { send_names<api::RolesResponse>(*raw, cell_.keyspace().users().roles()); });
}

void AuthCalls::send_user(Call& call, const std::string& name) const {
  if (!cell_.admits(call, name != call.caller().user)) return;
  const keys::Users::User* const user = cell_.keyspace().users().find(name);
  if (user == nullptr) return call.finish(keys::Code::user_not_found);
  charge_answer(cell_, cost::kItem * user->roles.size());
  call.reply(api::RolesResponse{cell_.header(), {user->roles.begin(), user->roles.end()}});
}

void AuthCalls::send_role(Call& call, const std::string& name) const {
  const keys::Users& users = cell_.keyspace().users();
  const keys::Users::User* const user = users.find(call.caller().user);
  if (!cell_.admits(call, user == nullptr || !user->roles.contains(name))) return;
  const auto role = users.roles().find(name);
  if (role == users.roles().end()) return call.finish(keys::Code::role_not_found);
  charge_answer(cell_, cost::kItem * 2 * role->second.size());
  call.reply(api::RoleResponse{cell_.header(), role->second});
}

}  // namespace conclave::frontend::etcd
