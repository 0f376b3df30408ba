// Calls as etcd's gateway takes them: a POST of JSON to the path of the method, one call at a time. The answer to a
// call that streams has one message in each chunk, and the objects of its body are its requests. Loop thread only.
#pragma once

#include <optional>
#include <string_view>

#include "frontend/etcd/connections/protocol.h"
#include "wire/etcd/deadline.h"
#include "wire/etcd/json_text.h"
#include "wire/http/lasting.h"

namespace conclave::frontend::etcd {

class JsonOverHttp final : public Protocol {
 public:
  using Protocol::Protocol;
  ~JsonOverHttp() override;

  void on_data(BytesView bytes) override;
  bool on_data_end() override;
  bool on_tick(Instant now) override;
  void visit_calls(const std::function<void(Call&)>& visit) override;
  size_t held_bytes() const override { return unread_.size() + body_.size(); }
  std::optional<size_t> expected_bytes() const override { return held_bytes() + reader_.bytes_left(); }

  void send(uint64_t call, Part part) override;
  void finish(uint64_t call, const api::Status& status) override;
  bool congested(uint64_t, size_t bytes) const override { return is_congested() || stream_.lacks_memory_for(bytes); }

 private:
  // Takes what it can off the front of `*in`.
  void read(BytesView* in);
  void read_on();
  void on_head();
  void begin_request();
  void on_body(BytesView piece);
  void on_end();
  void begin_call(api::Method method);
  // Sets the deadline of the call that has just begun, or ends it if it cannot be served.
  void admit_call();
  void answer_without_call();
  // A whole answer.
  void answer(unsigned status, Bytes body, std::string_view fields);
  void refuse(unsigned status, std::string_view why);
  void on_answered();
  bool is_congested() const { return stream_.unsent_bytes() > settings().limits.congested_bytes; }
  // The next request may be read.
  bool is_free() const { return call_ == nullptr && !is_congested(); }
  Instant now() const { return calls_.cell().context().clock.now(); }

  http::RequestReader reader_;
  Bytes unread_;
  Bytes body_;  // of a stream: of its next request
  api::JsonSplitter splitter_;
  std::optional<api::Method> method_;  // of the request; nothing: it is no call
  std::optional<Instant> reading_since_;
  CallPtr call_;
  Instant deadline_ = api::kNoDeadline;  // of that call
  bool waits_for_start_ = false;         // of the replica, after the head of a call
  bool has_answer_ = false;              // or a part of it
  bool is_within_message_ = false;
  bool is_closing_ = false;
  bool has_all_data_ = false;
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
