// One attempt to become the process that writes a mirror (M3). It makes the record if there is none, and waits while
// another session has the lock. Taking the lock sets the record, so nothing that a former writer still sends takes
// effect. Loop thread only.
#pragma once

#include <functional>
#include <string>

#include "base/alive.h"
#include "client/zookeeper/client.h"
#include "services/mirror/core/options.h"
#include "services/mirror/core/record.h"

namespace conclave::mirror {

class Lock {
 public:
  struct Taken {
    Record record;
    int32_t version = 0;  // of the record
    client::Acl writers;  // the identities that made the record
  };
  // Once. Errors: unavailable, if another attempt may succeed; limit, if the target is full; any other is final.
  using Done = std::function<void(Result<Taken>)>;

  // `on_standby` is told the process that has the lock.
  Lock(client::Client& client, const Options& options, std::function<void(const std::string&)> on_standby, Done done);

 private:
  void look();
  void on_directory(const client::NodeData& directory, const std::vector<std::string>& names);
  void read_record();
  void on_acl(const client::Acl& acl);
  void take(bool is_ours);
  void stand_by();
  // Calls `then` if the transaction took effect, and looks again if another process was faster.
  void change(const std::vector<client::Operation>& operations, std::function<void()> then);
  // Calls `then` with a good answer.
  template <class T, class Then>
  client::Completion<T> answer(Then then);
  void on_error(client::ErrorCode error);
  void finish(Result<Taken> result);

  client::Client& client_;
  const Options& options_;
  const std::function<void(const std::string&)> on_standby_;
  const Done done_;
  Taken taken_;
  Alive alive_;
};

}  // namespace conclave::mirror
