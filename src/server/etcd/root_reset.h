// Recovery from a lost root password of the etcd v3 API. The operator writes a new one into the data directory, with
// `conclave user add`; the server commits it to the cell and deletes the file. Loop thread only; files are read and
// deleted on the worker.
#pragma once

#include <string>

#include "base/alive.h"
#include "base/result.h"
#include "env/executor.h"
#include "frontend/etcd/server.h"

namespace conclave::server {

class RootReset {
 public:
  // References outlive *this.
  RootReset(const std::string& data_directory, env::Executor& executor, env::Worker& worker,
            frontend::etcd::Server& server);
  ~RootReset() { executor_.cancel(timer_); }
  RootReset(const RootReset&) = delete;
  RootReset& operator=(const RootReset&) = delete;

 private:
  void look();
  void submit(const std::string& hash);
  // Logs the problem unless it is the previous one, and looks again later.
  void retry(const std::string& problem);

  const std::string path_;
  env::Executor& executor_;
  env::Worker& worker_;
  frontend::etcd::Server& server_;
  std::string decided_;  // the hash that the master has accepted or refused last
  std::string problem_;
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::server
