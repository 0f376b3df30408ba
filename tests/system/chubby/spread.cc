// Programs over several cells, for cells_test.py. Each works until its standard input ends, and prints "ready" first.
//
//   chubby_spread work LIST DIRECTORY   holds a lock in the directory, and makes, reads and lists children. Fails if a
//                                       call fails, an answer is wrong, or the session reports anything
//   chubby_spread commit LIST           transactions, of which each makes the file /done/NAME in every cell
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

#include "client/blocking/lock.h"
#include "client/blocking/txn/cell/cell.h"
#include "client/blocking/txn/transaction.h"
#include "client/chubby/cells/cell_list.h"

namespace {

using conclave::blocking::Client;
using conclave::chubby::Creation;
using Clock = std::chrono::steady_clock;

std::atomic<bool> stopped = false;

[[noreturn]] void end_with(const std::string& why) {
  std::fprintf(stderr, "chubby_spread: %s\n", why.c_str());
  std::_Exit(1);
}

template <class Result>
auto need(Result result) {
  if (!result) end_with(result.error().message);
  return *std::move(result);
}

void work_until_the_input_ends(int threads, const std::function<void()>& step) {
  std::vector<std::jthread> workers;
  workers.reserve(static_cast<size_t>(threads));
  for (int i = 0; i < threads; ++i) {
    workers.emplace_back([&step] {
      while (!stopped) step();
    });
  }
  std::puts("ready");
  std::fflush(stdout);
  while (std::getchar() != EOF) {
  }
  stopped = true;
}

void work(const Client& client, const std::string& directory) {
  const auto lock = need(conclave::blocking::Lock::acquire(client, directory + "/lock"));
  const auto listing = need(client.open(directory));
  size_t children = 1;
  Clock::duration pause{};
  work_until_the_input_ends(1, [&] {
    const auto began = Clock::now();
    const std::string name = directory + "/" + std::to_string(children++);
    const auto file = need(client.open(name, {.mode = {.write = true}, .creation = Creation::must}));
    need(file.set_contents(name));
    if (need(file.get_contents()).contents != name) end_with(name + " has other contents");
    if (children % 16 == 0 && need(listing.read_directory()).size() != children) end_with("the listing is wrong");
    pause = std::max(pause, Clock::now() - began);
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  });
  if (lock.lost() || !need(client.check_sequencer(lock.sequencer()))) end_with("the lock is lost");
  std::printf("%zu %lld\n", children, static_cast<long long>(pause / std::chrono::milliseconds(1)));
}

void commit(const Client& client, const std::string& list) {
  std::vector<std::unique_ptr<Client>> cells;
  for (const auto& cell : need(conclave::chubby::parse_cell_list(list))) {
    cells.push_back(need(Client::create(cell.servers)));
    need(cells.back()->open("/done", {.creation = Creation::if_missing, .directory = true}));
  }
  work_until_the_input_ends(4, [&] {
    conclave::txn::Transaction transaction(client, {.timeout = conclave::Duration::seconds(30)});
    for (const auto& cell : cells) {
      auto files = conclave::txn::cell(*cell);
      files->create("/done/" + transaction.name());
      if (const auto in = transaction.enlist(std::move(files)); !in) end_with(in.error().message);
    }
    const conclave::txn::Ended ended = transaction.commit();
    if (ended.outcome != conclave::txn::Outcome::committed) end_with(ended.why);
  });
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  const bool works = words.size() == 3 && words[0] == "work";
  if (!works && (words.size() != 2 || words[0] != "commit")) end_with("usage: work LIST DIRECTORY | commit LIST");
  const auto client = need(Client::create(words[1]));
  client->on_session(
      [](conclave::chubby::SessionEvent event) { end_with("session: " + std::string(to_string(event))); });
  works ? work(*client, words[2]) : commit(*client, words[1]);
}
