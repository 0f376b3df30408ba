// The streams between one process of a flow and all others: one to each, which the process with the lesser name dials.
// Loop thread only.
//
// Who is dialled lets in only the process that holds the lock of the name that it says it has (L5): the cell is asked.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/alive.h"
#include "base/result.h"
#include "client/flow/sealed_stream.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "env/network.h"
#include "flow/record.h"

namespace conclave::flow {

class Streams final : SealedStream::Owner {
 public:
  // Must not destroy the streams.
  class Events {
   public:
    virtual ~Events() = default;
    virtual void on_connected(const Name& peer) = 0;
    virtual void on_disconnected(const Name& peer) = 0;
    virtual void on_message(const Name& peer, PeerMessage message) = 0;
    // Calls back with whether the lock is held as this sequencer says. Nobody may know: false.
    virtual void check(std::string sequencer, std::move_only_function<void(bool)> done) = 0;
  };

  // `flow`: the file of the record; `self`: the name of this process. All others outlive *this.
  Streams(env::Executor& executor, env::Network& network, env::Entropy& entropy, Events& events, std::string flow,
          Name self)
      : executor_(executor),
        network_(network),
        entropy_(entropy),
        events_(events),
        flow_(std::move(flow)),
        self_(std::move(self)) {}
  ~Streams() override;
  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;

  // Port 0 picks one. The address with the port.
  Result<env::Address> listen(const env::Address& address);
  // Dials whoever is in the record, where it says.
  void follow(const Record& record);
  // Lost if there is no stream.
  void send(const Name& to, const PeerMessage& message);
  // It begins anew.
  void disconnect(const Name& peer);

 private:
  struct Dialled {
    uint64_t life = 0;
    std::string address;
    int failures = 0;  // in a row
    env::TimerId timer = 0;
    std::shared_ptr<bool> attempt;  // that is under way
  };

  void seal_with(const Bytes& key);
  void accept(std::unique_ptr<env::Stream> stream);
  void dial(const Name& peer);
  void on_unreachable(const Name& peer, const Error& reason);
  void dial_later(const Name& peer);
  // A stranger says who it is.
  bool ask_in(SealedStream& stream, PeerMessage message);
  void let_in(SealedStream& stream, const PeerMessage& hello);
  void drop(SealedStream& stream);
  void bury(std::unique_ptr<SealedStream> stream);

  void on_open(SealedStream& stream) override;
  bool on_message(SealedStream& stream, PeerMessage message) override;
  void on_closed(SealedStream& stream, const Error& reason) override;

  env::Executor& executor_;
  env::Network& network_;
  env::Entropy& entropy_;
  Events& events_;
  const std::string flow_;
  const Name self_;

  Bytes key_;                                       // of the record
  std::unique_ptr<SealedStream::Sealing> sealing_;  // with it. Null: there is no record yet
  std::map<Name, Dialled, std::less<>> dialled_;
  std::map<Name, std::unique_ptr<SealedStream>, std::less<>> streams_;  // to processes that are known
  std::list<std::unique_ptr<SealedStream>> strangers_;                  // that have come, or have not greeted yet
  std::vector<std::unique_ptr<SealedStream>> dead_;                     // until the next turn
  std::unique_ptr<env::Listener> listener_;
  Alive alive_;
};

}  // namespace conclave::flow
