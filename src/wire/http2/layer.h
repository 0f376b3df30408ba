// HTTP/2 as a layer of a server's connection, so that it can run on a network thread. If the client begins with the
// preface of HTTP/2, the handler sees what `conclave etcd grpc` would send. All other connections pass through
// unchanged. It runs on the thread of its executor.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/alive.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "wire/http2/session.h"

namespace conclave::http2 {

class Layer final : public env::Stream, private env::StreamHandler {
 public:
  // The references outlive it.
  Layer(const env::Clock& clock, env::Executor& executor, std::unique_ptr<env::Stream> under, const Limits& limits);
  ~Layer() override;

  void set_handler(env::StreamHandler* handler) override;
  void write(Bytes bytes) override;
  // It includes responses that wait for flow control. Frames of the kind `buffers` report how many those are.
  size_t unsent_bytes() const override { return under_->unsent_bytes() + (session_ ? session_->unsent_bytes() : 0); }
  void pause_reading() override { under_->pause_reading(); }
  void resume_reading() override { under_->resume_reading(); }
  void end_data() override { session_ ? close_after_writes() : under_->end_data(); }
  void close_after_writes() override;
  void keep() override { under_->keep(); }
  void set_priority(env::Priority priority) override { under_->set_priority(priority); }
  bool encrypted() const override { return under_->encrypted(); }
  const env::Address& peer() const override { return under_->peer(); }
  std::string certified_subject() const override { return under_->certified_subject(); }

 private:
  void on_data(BytesView bytes) override;
  bool wants_little() const override { return handler_->wants_little(); }
  bool on_data_end() override { return handler_->on_data_end(); }
  void on_closed(const Error& reason) override;

  void on_first_bytes();
  void feed_session(BytesView bytes, Bytes for_handler);
  // Moves bytes in both directions. It may destroy *this.
  void pump(Bytes for_handler = {});
  void report_buffers(bool has_dropped_output, Bytes* for_handler);
  void set_timer(bool is_congested);

  const env::Clock& clock_;
  env::Executor& executor_;
  const std::unique_ptr<env::Stream> under_;
  const Limits limits_;
  env::StreamHandler* handler_ = nullptr;
  Bytes first_bytes_;
  std::unique_ptr<Session> session_;
  bool passes_through_ = false;
  bool is_closing_ = false;
  bool pumps_soon_ = false;
  size_t unpumped_ = 0;  // the session's unsent bytes after the last pump, and all that was written since
  std::optional<api::RelayFrame> reported_;
  env::TimerId timer_ = 0;
  Duration interval_{0};  // of that timer, unless the deadline of a call comes first
  Instant timer_due_;
  Alive alive_;
};

}  // namespace conclave::http2
