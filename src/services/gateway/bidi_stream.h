// A stream of gRPC in both directions, as the loop uses it. Part of grpc_server.cc, whose invariants hold.
#pragma once

#include <deque>
#include <grpcpp/grpcpp.h>
#include <string>
#include <utility>

#include "env/executor.h"
#include "services/gateway/core/failure.h"

namespace conclave::cli {

// A refusal may quote a name, in which gRPC writes a byte as three. Its clients take 8 KiB unless told otherwise.
inline constexpr size_t kMessageBytesMax = 2'000;

inline grpc::Status status_of(const gateway::Failure& failure) {
  return {static_cast<grpc::StatusCode>(gateway::status_of(failure.code)), failure.message.substr(0, kMessageBytesMax)};
}

inline void name_code(grpc::CallbackServerContext& context, gateway::api::Code code) {
  context.AddTrailingMetadata("conclave-code", std::string(gateway::name_of(code)));
}

template <class Request, class Reply>
class BidiStream : public grpc::ServerBidiReactor<Request, Reply> {
 protected:
  // Reading begins with the first read_next().
  BidiStream(env::Executor& loop, grpc::CallbackServerContext* context) : loop_(loop), context_(context) {}

  // --- of the derived class, on the loop
  // It calls read_next() when it can take another one.
  virtual void on_request(const Request& request) = 0;
  // The client is gone, or is sent away. The last call, unless end() was called before.
  virtual void on_lost() = 0;
  // gRPC is done with it.
  virtual void on_done() {}

  void read_next() {
    if (!finish_) this->StartRead(&request_);
  }
  void add(Reply reply, size_t unsent_max) {
    if (finish_) return;
    unsent_bytes_ += reply.ByteSizeLong();
    unsent_.push_back(std::move(reply));
    if (unsent_.size() == unsent_max) {
      loop_.post([this] { cut_off(); });
    }
    write();
  }
  void cut_off() {
    drop_unsent();
    lost({.code = gateway::api::BAD_STREAM, .message = "the client reads its gRPC stream too slowly"});
  }
  // Ends it when what is unsent is sent. Nothing: in order.
  void end(const gateway::Failure* why) {
    if (finish_) return;
    finish_ = true;
    if (why != nullptr) {
      name_code(*context_, why->code);
      status_ = status_of(*why);
    }
    write();
  }
  size_t waiting_bytes() const { return unsent_bytes_; }

 private:
  void OnReadDone(bool ok) override {
    loop_.post([this, ok] {
      if (!ok) return lost({});
      if (!finish_) on_request(request_);
    });
  }
  void OnWriteDone(bool ok) override {
    loop_.post([this, ok] {
      writing_ = false;
      if (!unsent_.empty()) {
        unsent_bytes_ -= unsent_.front().ByteSizeLong();
        unsent_.pop_front();
      }
      if (!ok) {
        drop_unsent();
        lost({});
      }
      write();
    });
  }
  void OnCancel() override {
    loop_.post([this] {
      drop_unsent();
      lost({});
    });
  }
  void OnDone() override {
    loop_.post([this] {
      on_done();
      delete this;
    });
  }

  void drop_unsent() {
    while (unsent_.size() > (writing_ ? 1U : 0U)) {
      unsent_bytes_ -= unsent_.back().ByteSizeLong();
      unsent_.pop_back();
    }
  }
  void lost(const gateway::Failure& why) {
    if (!finish_) on_lost();
    end(why.code == gateway::api::CODE_UNKNOWN ? nullptr : &why);
  }
  void write() {
    if (writing_ || finished_) return;
    if (!unsent_.empty()) {
      writing_ = true;
      this->StartWrite(&unsent_.front());
    } else if (finish_) {
      finished_ = true;
      this->Finish(status_);
    }
  }

  env::Executor& loop_;
  grpc::CallbackServerContext* const context_;
  Request request_;
  std::deque<Reply> unsent_;  // the first is under way if `writing_`
  size_t unsent_bytes_ = 0;
  bool writing_ = false;
  bool finish_ = false;  // when what is unsent is sent
  bool finished_ = false;
  grpc::Status status_;
};

}  // namespace conclave::cli
