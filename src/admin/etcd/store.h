// A client of the etcd v3 API by JSON, for an etcd or a cell. Its loop runs on the caller's thread while a call waits.
// Calls without an outcome are repeated at the next server, so they have to be idempotent.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "admin/etcd/failure.h"
#include "admin/etcd/snapshot_file.h"
#include "admin/session/cell_network.h"
#include "os/world.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/methods.h"
#include "wire/http/call.h"

namespace conclave::cli::etcd_import {

struct StoreOptions {
  std::string option;         // "--from", for messages
  std::string option_prefix;  // "--from-", of the options for TLS and the user
  std::vector<env::Address> servers;
  TlsContext tls;
  std::string user;  // empty: no login
  std::string password;
  std::string file = {};  // a snapshot that stands in for the servers
};

// The loop of the command. SIGINT and SIGTERM end a wait, not the process.
class Waiter {
 public:
  explicit Waiter(os::World& world);

  env::World env() { return world_.env(); }
  // Runs the loop until `pending` is 0. Call wake() after each change of it.
  Outcome<> wait(const size_t& pending);
  Outcome<> sleep(Duration time);
  void wake() { world_.stop(); }

 private:
  os::World& world_;
  bool interrupted_ = false;
};

class Store {
 public:
  static constexpr size_t kCallsAtOnce = 16;

  // `patience`: for one call, and for its repetitions.
  Store(Waiter& waiter, StoreOptions options, Duration patience);

  // Finds out what the servers are. Those that do not answer are left out, if any other does.
  Outcome<> identify();
  bool is_cell() const { return is_cell_; }
  bool is_file() const { return !options_.file.empty(); }
  // REQUIRES: is_file(), and identify() has succeeded.
  const SnapshotFile& file() const { return *file_; }
  // Returns whether the cell has this call, which an earlier release may lack.
  Outcome<bool> offers(api::Method method);
  const std::string& version() const { return version_; }
  // Logs in, and checks that all servers are of one cluster. REQUIRES: identify() has succeeded.
  Outcome<> open();
  // From now on the calls are served although the cell is closed for an import. REQUIRES: the cell knows ImportStep.
  void act_as_importer() { is_importer_ = true; }
  // REQUIRES: both are open.
  bool is_same_cluster(const Store& other) const { return cluster_.matches(other.cluster_); }
  // "--from host:2379".
  std::string name() const;
  env::World env() { return waiter_.env(); }

  // An answer that is too large for us has the status of one that is too large for the server.
  template <class Response, class Request>
  Outcome<Response> ask(api::Method method, const Request& request) {
    return std::move(ask_each<Response>(method, std::span(&request, 1)).front());
  }
  // All at once. REQUIRES: at most kCallsAtOnce.
  template <class Response, class Request>
  std::vector<Outcome<Response>> ask_each(api::Method method, std::span<const Request> requests) {
    std::vector<Bytes> bodies;
    bodies.reserve(requests.size());
    for (const Request& request : requests) bodies.push_back(encode(api::Format::json, request));
    std::vector<Outcome<Response>> responses;
    responses.reserve(requests.size());
    for (const Outcome<Bytes>& body : exchange(method, bodies)) responses.push_back(read<Response>(body));
    return responses;
  }

  // One attempt that nothing waits for. `turn` chooses the server.
  std::unique_ptr<http::Call> send(api::Method method, Bytes body, size_t turn, Duration patience,
                                   http::Call::Done done);
  // Runs the loop until such attempts have had their effect. `otherwise`: the message if they have not in time.
  Outcome<> wait_until(const std::function<bool()>& condition, std::string_view otherwise);

 private:
  struct Cluster {
    bool matches(const Cluster& other) const {
      return id == other.id && (identity == other.identity || identity.empty() || other.identity.empty());
    }

    uint64_t id = 0;
    std::string identity = {};  // empty for etcd, and for replicas of release e81863dc
  };

  template <class Response>
  Outcome<Response> read(const Outcome<Bytes>& body) const {
    if (!body) return std::unexpected(body.error());
    auto response = api::read_json<Response>(*body);
    if (!response) return end_with(Exit::failed, name() + ": cannot parse the response: " + response.error().message);
    return *std::move(response);
  }

  Outcome<http::Response> get(std::string path);
  Outcome<> identify_one();
  Outcome<> open_file();
  Outcome<> log_in();
  std::vector<Outcome<Bytes>> exchange(api::Method method, std::span<const Bytes> bodies);
  // Sends the requests whose answers have the exit `no_answer`.
  Outcome<> attempt(api::Method method, std::span<const Bytes> bodies, std::vector<Outcome<Bytes>>* answers);
  Outcome<Bytes> body_of(Result<http::Response> response) const;
  Failure failure_of(const api::Status& status) const;

  Waiter& waiter_;
  StoreOptions options_;
  const Duration patience_;
  CellNetwork network_;
  http::IdleConnections connections_;
  bool is_importer_ = false;
  size_t turn_ = 0;  // the server in use, modulo their number
  bool is_cell_ = false;
  std::string version_;
  Cluster cluster_;
  std::string token_;
  std::unique_ptr<SnapshotFile> file_;
};

}  // namespace conclave::cli::etcd_import
