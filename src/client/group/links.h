// The streams of one process of a group: one that it dials to each member that it wants to reach, and those by which
// others reach it. Each side sends on the stream that it has dialled, so there are never two to choose from. Only who
// is not in the view, as a newcomer, is answered on its own stream. Loop thread only.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/alive.h"
#include "base/result.h"
#include "client/group/connection.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "group/message.h"
#include "group/view.h"
#include "wire/group/datagram.h"
#include "wire/group/stream.h"

namespace conclave::group {

class Links final : public Connection::Owner {
 public:
  // Must not destroy the links.
  class Events {
   public:
    virtual ~Events() = default;
    virtual void on_message(MemberId from, Message message) = 0;
    // A stream to it begins. Of one that had ended nobody knows how much arrived.
    virtual void on_connected(MemberId to) = 0;
    // It has ended, and is dialled again.
    virtual void on_disconnected(MemberId to) = 0;
    // One that had come from it.
    virtual void on_left(MemberId from) = 0;
    // Its process has ended: nothing listens at its address. `successor`: but this new process does.
    virtual void on_gone(MemberId who, std::optional<MemberId> successor) = 0;
    // A newer view than that of the last add_key() must be in the file of the cell.
    virtual void on_key_missing() = 0;
  };

  // All outlive *this.
  Links(env::Network& network, env::Executor& executor, const env::Clock& clock, Events& events)
      : network_(network), executor_(executor), clock_(clock), events_(events) {}
  ~Links() override;
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;

  // Port 0 picks one. The address with the port.
  Result<env::Address> listen(const env::Address& address);
  // A new life: every stream is closed. `nonce`: wire::group::Keys.
  void begin(const Identity& self, BytesView nonce);
  // Who asks for this member, which had the address before, is told that it is gone.
  void replace(MemberId former);
  // The newest view, whose key others have. `is_final`: the file was read after the last on_key_missing(), so streams
  // that still lack their key will never get it.
  void add_key(const View& view, bool is_final = false);

  // From now on there are streams to these; all other dialled ones end when what is queued has been sent.
  void reach(const std::vector<Identity>& whom);
  // All streams end when what is queued has been sent.
  void end();
  bool reaches(MemberId who) const;
  // Lost if there is no stream.
  void send(MemberId to, const Message& message);
  // The same, to a newcomer or a listener. One that is too far behind is dropped, and has to ask again.
  void feed(MemberId to, const Message& message);
  // A datagram to all that listen, by the newest key; and one that was received.
  Result<Bytes> seal(const Message& message) { return wire::group::seal_datagram(self_.id, message, view_, *keys_); }
  Result<wire::group::Received> open(BytesView datagram) { return wire::group::open_datagram(datagram, *keys_); }
  // What the other side has not taken yet.
  size_t unsent_bytes(MemberId to);
  // Whoever came to us and does not keep up.
  void drop(MemberId who);

 private:
  struct Dialled {
    Identity who;
    std::unique_ptr<Connection> connection;  // null: being made
    Instant since;
    int failures = 0;  // in a row
    env::TimerId timer = 0;
  };

  void accept(std::unique_ptr<env::Stream> stream);
  void dial(Dialled& dialled);
  void on_dialled(MemberId to, Result<std::unique_ptr<env::Stream>> stream);
  void dial_later(Dialled& dialled);
  Connection* find(MemberId to);
  void bury(std::unique_ptr<Connection> connection);

  void on_message(Connection& connection, MemberId from, MemberId to, Message message) override;
  void on_key_missing() override { events_.on_key_missing(); }
  void on_closed(Connection& connection) override;

  env::Network& network_;
  env::Executor& executor_;
  const env::Clock& clock_;
  Events& events_;

  Identity self_;
  std::vector<MemberId> former_;
  uint64_t view_ = 0;
  std::optional<wire::group::Keys> keys_;
  std::map<MemberId, Dialled> dialled_;
  std::list<std::unique_ptr<Connection>> guests_;  // the latest at the end
  std::vector<std::unique_ptr<Connection>> dead_;  // until the next turn
  std::unique_ptr<env::Listener> listener_;
  std::optional<Alive> life_;  // ends with each begin()
  Alive alive_;
};

}  // namespace conclave::group
