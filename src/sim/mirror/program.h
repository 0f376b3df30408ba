// A client program with one transaction under way at a time, which opens a new session when it has lost one. The trial
// has one at the source, which publishes, and one at the target, the operator.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/zookeeper/client.h"
#include "env/world.h"

namespace conclave::sim::mirror {

class Program {
 public:
  // `credentials`: of the scheme digest.
  Program(const env::World& env, std::vector<env::Address> servers, std::string credentials);

  // Connected, and nothing is under way.
  bool is_free();
  // Outcomes are not looked at: the rules see what took effect.
  void change(const std::vector<client::Operation>& operations);
  void set_acl(const std::string& path, const client::Acl& acl);
  // Closes the session, and its ephemeral nodes with it.
  void renew();
  // Of the last request that was answered.
  Duration took() const { return took_; }

 private:
  void open();
  void begin();
  void end();

  const env::World env_;
  const std::vector<env::Address> servers_;
  const std::string credentials_;
  std::unique_ptr<client::Client> client_;
  bool is_busy_ = false;
  Instant since_;
  Duration took_;
};

}  // namespace conclave::sim::mirror
