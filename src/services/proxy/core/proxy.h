// A proxy of the lock service (CH-90): clients take it for the master. Loop thread only.
//
//   Proxy proxy({clock, executor, network, entropy}, settings);
//   if (auto listening = proxy.listen(network); !listening) ...
//
// All that it knows belongs to one link to the master. When the link ends, it asks its clients to say Hello again, and
// resumes their sessions as fast as the master and the clients answer. Clients of earlier releases do not understand
// that, and are disconnected instead, at the pace at which they come back.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/alive.h"
#include "base/work/log_limit.h"
#include "client/chubby/session/timer.h"
#include "env/clients/client_buffers.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/jobs.h"
#include "env/network.h"
#include "services/proxy/core/ports.h"
#include "services/proxy/core/settings.h"
#include "services/proxy/core/uplink.h"

namespace conclave::proxy {

class Proxy final : Ports, UplinkUser {
 public:
  struct Surroundings {
    const env::Clock& clock;
    env::Executor& executor;
    env::Network& network;  // to the cell
    env::Entropy& entropy;
  };

  Proxy(const Surroundings& around, Settings settings);
  ~Proxy();

  // Binds every address of the settings, for streams and for datagrams, and begins to look for the master.
  Result<> listen(env::Network& network);
  std::vector<env::Address> addresses() const;
  // Stops listening, and sends every client elsewhere.
  void stop();

  bool linked() const { return relaying_ != nullptr; }
  size_t connections() const { return clients_.size(); }
  size_t cache_bytes() const;
  const Figures& figures() const { return figures_; }

 private:
  class Client;
  struct Relaying;

  // Ports
  void to_client(ClientId client, Bytes frame) override;
  void to_master(const wire::FromProxy& message) override { uplink_.send(message); }
  // UplinkUser
  void on_linked(uint64_t epoch, Duration lease) override;
  Result<> on_master(wire::FromMaster message) override;
  void on_unlinked() override;

  // --- clients speak
  void accept(std::unique_ptr<env::Stream> stream);
  void on_message(Client& client, BytesView bytes);
  void on_hello(Client& client, wire::ClientMessage message);
  void on_keep_alive(Client& client, const wire::KeepAlive& keep_alive);
  void on_end(Client& client);
  void bury_ended();
  void introduce(Client& client);
  void send_elsewhere(Client& client, std::string reason);
  void turn_away(Client& client);
  void recall(Client& client);
  void send_stranded_elsewhere(size_t most);
  void expel(Client& client, const std::string& reason);

  // --- the master speaks
  Result<> on_relayed(ClientId id, Bytes frame);
  void on_drop(const std::string& path);
  void disconnect(ClientId id);
  void tell_dropped(const std::string& path);

  void tick();
  bool has_given_up(uint32_t lease_ms = 0) const;
  bool is_held_back(uint32_t lease_ms) const;
  void add_waiting(const Client& client);
  std::optional<uint64_t> next_waiting();
  env::Progress answer_waiting(Budget& budget);

  const env::Clock& clock_;
  env::Executor& executor_;
  const Settings settings_;
  env::ClientBuffers buffers_{clock_, executor_, settings_.buffers};
  Figures figures_;
  Uplink uplink_;
  std::vector<std::unique_ptr<env::Listener>> listeners_;
  std::vector<std::unique_ptr<env::DatagramSocket>> sockets_;
  absl::btree_map<uint64_t, std::unique_ptr<Client>> clients_;  // by the order in which they connected
  std::deque<uint64_t> newcomers_;                              // whose time for Hello is not over
  std::deque<uint64_t> waiting_;                                // for a link, or for room in its window
  absl::btree_set<std::pair<uint32_t, uint64_t>> returning_;    // likewise, after Again; the shortest lease goes first
  std::deque<uint64_t> to_recall_;                              // of a link that has ended, and not sent Again yet
  std::deque<uint64_t> stranded_;                               // likewise, but they must reconnect
  std::vector<uint64_t> ended_;                                 // to be destroyed
  uint64_t last_number_ = 0;
  std::unique_ptr<Relaying> relaying_;  // null: there is no link
  Instant unlinked_since_;
  uint64_t former_epoch_ = 0;  // of the link that ended then
  Instant former_confirmed_;   // The leases of a later master began after about this time.
  log::Limit expulsion_lines_;
  chubby::Timer timer_;
  env::Job job_;
  Alive alive_;
};

}  // namespace conclave::proxy
