// A read that may take several turns of the loop before the length of its reply is known. The reply shows the state at
// the end of that preparation. Loop thread only.
#pragma once

#include <memory>

#include "env/jobs.h"
#include "frontend/zookeeper/hub.h"
#include "frontend/zookeeper/requests/reads.h"

namespace conclave::frontend::zookeeper {

class LongRead : public LongAnswer {
 public:
  explicit LongRead(BytesView body) : body_(body) {}

  // Progress::done: code() and size() are known, and write() gives the body of the reply. Progress::blocked: it waits
  // for memory, which it does only if it `may_wait`. The identities of `reader` stay valid until it is done.
  virtual env::Progress prepare(const ReadContext& reader, Budget& budget, bool may_wait) = 0;

  BytesView body() const { return body_; }  // of the request
  wire::ErrorCode code() const { return code_; }
  size_t size() const { return size_; }

 protected:
  env::Progress fail(wire::ErrorCode code) { return code_ = code, env::Progress::done; }

  const Bytes body_;
  size_t size_ = 0;

 private:
  wire::ErrorCode code_ = wire::ErrorCode::ok;
};

// The hub outlives them.
std::unique_ptr<LongRead> begin_multi_read(Hub& hub, BytesView body);
std::unique_ptr<LongRead> begin_get_ephemerals(Hub& hub, SessionId session, BytesView body);
std::unique_ptr<LongRead> begin_set_watches(wire::OpCode op, BytesView body);

}  // namespace conclave::frontend::zookeeper
