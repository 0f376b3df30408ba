// One stream of a member: sealed messages in both directions. Loop thread only.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <vector>

#include "env/network.h"
#include "group/message.h"
#include "wire/group/stream.h"

namespace conclave::group {

class Connection final : env::StreamHandler {
 public:
  // Must not destroy the connection.
  class Owner {
   public:
    virtual ~Owner() = default;
    // `to`: one of the ids that the connection has here.
    virtual void on_message(Connection& connection, MemberId from, MemberId to, Message message) = 0;
    // Nothing can be read before a newer key is here: look_again() then.
    virtual void on_key_missing() = 0;
    // The last call.
    virtual void on_closed(Connection& connection) = 0;
  };

  // `ids`: which ones of a member the messages may be for; the first one shows which it is.
  Connection(Owner& owner, wire::group::Keys& keys, std::unique_ptr<env::Stream> stream,
             const std::vector<MemberId>& ids);

  // There are more keys. `is_final`: if that of its next message is not among them, the connection closes.
  void look_again(bool is_final);
  // `view`: for the first message: one whose key the other side has (wire/group/stream.h). `self` is the same each
  // time.
  void send(MemberId self, MemberId to, uint64_t view, const Message& message);
  size_t unsent_bytes() const { return stream_->unsent_bytes(); }
  // Sends what is queued. on_closed() follows, and no message before it.
  void close();
  // Nothing more is sent or read.
  bool closed() const { return closed_; }

  // At the other end, as far as is known.
  std::optional<MemberId> peer;

 private:
  struct Incoming {
    MemberId to;
    wire::group::Reader reader;
  };

  void on_data(BytesView bytes) override;
  void on_closed(const Error& reason) override;
  void read();
  // False: it cannot be read under this id.
  bool read(Incoming& incoming);

  Owner& owner_;
  wire::group::Keys& keys_;
  std::list<Incoming> incoming_;
  std::optional<wire::group::Writer> writer_;
  std::unique_ptr<env::Stream> stream_;
  bool closed_ = false;
  bool waits_for_key_ = false;
  uint64_t messages_ = 0;  // received
};

}  // namespace conclave::group
