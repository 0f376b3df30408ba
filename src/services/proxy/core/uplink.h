// The proxy's connection to the master: finds the master, says that it is a proxy, and starts again when the connection
// is lost or the master falls silent. Loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/alive.h"
#include "client/chubby/session/locator.h"
#include "client/chubby/session/timer.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "services/proxy/core/ports.h"
#include "services/proxy/core/settings.h"

namespace conclave::proxy {

class UplinkUser {
 public:
  virtual void on_linked(uint64_t epoch, Duration lease) = 0;
  // An error ends the link.
  virtual Result<> on_master(wire::FromMaster message) = 0;
  virtual void on_unlinked() = 0;

 protected:
  ~UplinkUser() = default;
};

class Uplink {
 public:
  Uplink(const env::Clock& clock, env::Executor& executor, env::Network& network, const Settings& settings,
         uint64_t seed, UplinkUser& user);
  ~Uplink();

  void start();
  // For good. The user is not told.
  void stop();
  // REQUIRES: linked.
  void send(const wire::FromProxy& message);
  size_t unsent_bytes() const;
  // A client with a shorter lease than the cell's needs a silent master to be replaced sooner. REQUIRES: linked.
  void serve_lease(Duration lease);

  // The master's list of members, in a frame for clients, and the number of its changes.
  const Bytes& members_frame() const { return members_frame_; }
  uint32_t members_version() const { return members_version_; }

  // A master that serves clients but not this proxy: it is of an earlier release, or does not trust it.
  const std::optional<env::Address>& refusing_master() const { return refusing_master_; }
  // Why there is no link, for a person.
  const std::string& trouble() const { return trouble_; }

 private:
  class Link;

  void connect();
  void say_hello(std::unique_ptr<env::Stream> stream);
  void on_answer(BytesView bytes);
  void on_refusal(const std::string& reason);
  void on_relayed(BytesView bytes);
  void on_timeout();
  void on_members(BytesView frame);
  void on_end(const std::string& reason);
  void watch_silence(Duration patience);

  const env::Clock& clock_;
  env::Executor& executor_;
  env::Network& network_;
  const Settings& settings_;
  UplinkUser& user_;
  chubby::Locator locator_;
  std::shared_ptr<Link> link_;
  chubby::Timer timer_;  // the pause before an attempt, the patience with one, or the next look at a link
  bool linked_ = false;
  bool refused_ = false;  // this attempt
  int silent_looks_ = 0;
  Duration shortest_lease_;  // on this link
  Duration attempt_patience_;
  std::optional<env::Address> refusing_master_;
  std::string trouble_ = "the proxy has just started";
  Bytes members_frame_;
  uint32_t members_version_ = 0;
  Instant next_warning_;
  Alive alive_;
};

}  // namespace conclave::proxy
