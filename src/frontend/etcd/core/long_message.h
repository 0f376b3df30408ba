// Sends one message with long lists, at the pace of its reader and without assembling it. Both protocols need the size
// first, so each list is read twice (wire/etcd/long_fields.h). Loop thread only.
#pragma once

#include <expected>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "env/jobs.h"
#include "frontend/etcd/core/call.h"
#include "state/keys/keyspace.h"
#include "wire/etcd/long_fields.h"

namespace conclave::frontend::etcd {

class LongMessage {
 public:
  // Passes the next items to add(), and returns true after the last one. It must then give the same items once more.
  using List = std::move_only_function<bool(Budget&, LongMessage&)>;

  // Call and message outlive it. The message may change until the first step.
  template <class Message>
  LongMessage(Call& call, const Message* message)
      : call_(call), encode_([message, is_json = is_json()](std::span<api::Gap> gaps) {
          return is_json ? api::json_with_gaps(*message, gaps) : api::protobuf_with_gaps(*message, gaps);
        }) {}

  // `list` has the items for `field`, which is an empty list or optional of the message. Follow the message's order.
  void fill(const void* field, List list) {
    gaps_.push_back({.field = field});
    lists_.push_back(std::move(list));
  }

  template <class Item>
  void add(const Item& item, Budget& budget) {
    const size_t bytes = is_json() ? api::write_json_item(item, list_bytes_ == 0, is_measuring_, &part_)
                                   : api::write_protobuf_item(item, gaps_[next_list_].number, is_measuring_, &part_);
    list_bytes_ += bytes;
    budget.spend(cost::kItem + (is_measuring_ ? 0 : bytes * cost::kByte));
    if (is_measuring_) part_.clear();
  }

  // What add() reads of the values in the current pass.
  keys::Need need() const { return is_measuring_ ? keys::Need::size : keys::Need::value; }

  // Errors: answer_too_large, before anything is sent. REQUIRES: the call is open.
  std::expected<env::Progress, keys::Code> step(Budget& budget);

 private:
  bool is_json() const { return call_.start().format == api::Format::json; }
  void measure(Budget& budget);
  void append_frame_until(size_t offset, Budget& budget);

  Call& call_;
  std::function<Bytes(std::span<api::Gap>)> encode_;
  std::vector<api::Gap> gaps_;
  std::vector<List> lists_;
  bool is_measuring_ = true;
  size_t next_list_ = 0;
  size_t list_bytes_ = 0;  // of that list, in this pass
  Bytes frame_;            // the message without its lists
  size_t frame_sent_ = 0;
  Bytes part_;
  size_t size_ = 0;
  size_t sent_ = 0;
};

}  // namespace conclave::frontend::etcd
