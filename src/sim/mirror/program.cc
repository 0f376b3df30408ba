#include "sim/mirror/program.h"

#include <utility>

namespace conclave::sim::mirror {

Program::Program(const env::World& env, std::vector<env::Address> servers, std::string credentials)
    : env_(env), servers_(std::move(servers)), credentials_(std::move(credentials)) {
  open();
}

void Program::open() {
  client_ = std::make_unique<client::Client>(env_.clock, env_.executor, env_.network,
                                             client::Options{.servers = servers_, .seed = env_.entropy.u64()});
  client_->add_auth("digest", credentials_, [](const client::Outcome<void>&) {});
  client_->start([](client::SessionState) {});
  is_busy_ = false;
}

bool Program::is_free() {
  const client::SessionState state = client_->state();
  if (state == client::SessionState::expired || state == client::SessionState::closed) open();
  return !is_busy_ && client_->state() == client::SessionState::connected;
}

void Program::change(const std::vector<client::Operation>& operations) {
  begin();
  client_->multi(operations, [this](const client::Outcome<client::MultiOutcome>&) { end(); });
}

void Program::set_acl(const std::string& path, const client::Acl& acl) {
  begin();
  client_->set_acl(path, acl, client::kAnyVersion, [this](const client::Outcome<client::Stat>&) { end(); });
}

void Program::renew() {
  begin();
  client_->close(Duration::seconds(1), [] {});
}

void Program::begin() {
  is_busy_ = true;
  since_ = env_.clock.now();
}

void Program::end() {
  is_busy_ = false;
  took_ = env_.clock.now() - since_;
}

}  // namespace conclave::sim::mirror
