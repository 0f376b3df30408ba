#include "os/threads/pool.h"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

#include "os/error.h"
#include "os/open_files.h"
#include "os/threads/loop_end.h"

namespace conclave::os::threads {

Pool::Pool() = default;
Pool::~Pool() = default;

Result<std::unique_ptr<Pool>> Pool::start(Loop& loop, Network& network, size_t count) {
  constexpr size_t kFilesPerThread = 5;  // epoll, io_uring and three eventfds
  if (std::cmp_greater(count * kFilesPerThread, open_files_max() / 2)) {
    return fail(ErrorKind::limit, "the limit on open files is too low for " + std::to_string(count) + " threads");
  }
  std::unique_ptr<Pool> pool(new Pool);
  if (count == 0) return pool;
  try {
    for (size_t i = 1; i <= count; ++i) {
      pool->links_.push_back(std::make_unique<Link>(loop, "network-" + std::to_string(i)));
    }
  } catch (const std::system_error& error) {
    return std::unexpected(thread_error(error));
  }
  network.serve_clients_with([&links = pool->links_](Fd socket, env::Address peer, std::shared_ptr<Newcomers> counted) {
    Link& emptiest = **std::ranges::min_element(links, {}, &Link::streams);
    return std::make_unique<LoopEnd>(emptiest, std::move(socket), std::move(peer), std::move(counted));
  });
  return pool;
}

void Pool::run_on_all(void (*function)()) {
  for (const auto& link : links_) link->run_on_thread(function);
}

}  // namespace conclave::os::threads
