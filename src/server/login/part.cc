#include "server/login/part.h"

#include <utility>

namespace conclave::server {

Result<> LoginPart::start() {
  if (auto read = read_users(); !read) return read;
  return read_lock_users();
}

void LoginPart::describe(wire::admin::ReplicaStatus* status) const {
  if (users_ != nullptr) status->note_unusable_file(users_->problem());
  if (lock_users_ != nullptr) status->note_unusable_file(lock_users_->problem());
}

Result<> LoginPart::read_users() {
  if (!settings_.sasl_offered()) return {};
  users_ = std::make_unique<UsersFile>(settings_, replays_, world_.env());
  ticket_worker_ = std::make_unique<os::Worker>(world_.loop(), "tickets", Kerberos::kLoginsMax + 1);
  return users_->load();
}

Result<> LoginPart::read_lock_users() {
  if (settings_.lock_users.empty()) return {};
  password_worker_ = std::make_unique<os::Worker>(world_.loop(), "passwords");
  lock_users_ = std::make_unique<AccountsFile>(settings_.lock_users, world_.loop(), *password_worker_);
  return lock_users_->load();
}

void LoginPart::offer(frontend::zookeeper::Login* login) {
  if (users_ == nullptr) return;
  login->users = [this] { return users_->logins().users; };
  login->kerberos = [this]() -> Result<std::unique_ptr<sasl::TicketReader>> {
    if (users_->logins().kerberos == nullptr) return nullptr;
    return users_->logins().kerberos->begin();
  };
  login->worker = ticket_worker_.get();
}

void LoginPart::offer(frontend::chubby::Login* login) {
  if (lock_users_ == nullptr) return;
  login->accounts = [this] { return lock_users_->accounts(); };
  login->worker = password_worker_.get();
}

}  // namespace conclave::server
