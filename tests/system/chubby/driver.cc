// The driver of the C++ client for conformance_test.py. ../drivers/README.md has its commands.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <future>
#include <iostream>
#include <iterator>
#include <map>
#include <span>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "client/blocking/lock.h"
#include "client/blocking/tls/encryption.h"
#include "wire/chubby/sequencer.h"

namespace conclave::blocking {
namespace {

using chubby::CallCode;
using chubby::Creation;
using chubby::Outcome;
using Answer = Outcome<std::string>;
using Words = std::span<const std::string>;

template <class T, class Describe>
Answer answer_of(const Outcome<T>& outcome, Describe describe) {
  if (!outcome) return std::unexpected(outcome.error());
  return describe(*outcome);
}

template <class T>
Answer answer_of(const Outcome<T>& outcome) {
  if (!outcome) return std::unexpected(outcome.error());
  return "";
}

std::string digit(bool value) {
  return value ? "1" : "0";
}

std::string joined(Words words) {
  return fmt::format("{}", fmt::join(words, " "));
}

class Driver {
 public:
  explicit Driver(Client& client) : client_(client) {}

  Answer run(const std::string& command, Words words) {
    client_.restart();
    const std::string& path = words.front();
    if (command == "lock" || command == "try") return lock(path, words[1] == "s", command == "lock");
    if (command == "held") return digit(locks_.at(path).safe());
    if (command == "unlock") return answer_of(locks_.extract(path).mapped().release(call_));
    if (command == "check") return answer_of(client_.check_sequencer(joined(words), call_), digit);
    if (command == "verify") return digit(verifier_.accept(joined(words.subspan(1)), path));
    if (command == "count") return count(path, std::stoul(words[1]), std::stoi(words[2]));
    if (command == "timeout") {
      call_.timeout = Duration::millis(std::stoi(words[0]));
    } else if (command == "told") {
      while (locks_.at(path).safe()) locks_.at(path).wait_lost(Duration::millis(5));
    } else {
      return use_node(command, words);
    }
    return "";
  }

 private:
  Answer use_node(const std::string& command, Words words) const {
    if (words.size() == 3 && words[2] == "0") {
      const chubby::Mode uncached{.read = false, .write = true};
      return answer_of(
          client_.open(words[0], {.mode = uncached, .creation = Creation::must, .contents = words[1]}, call_),
          [](const Handle& file) { return std::to_string(file.stat().content_generation); });
    }
    const bool creates = command == "mkdir" || (command == "write" && words.size() == 2);
    const auto node = client_.open(words[0],
                                   {.mode = {.write = command == "write" || command == "delete"},
                                    .creation = creates ? Creation::if_missing : Creation::never,
                                    .directory = command == "mkdir"},
                                   call_);
    if (!node || command == "mkdir") return answer_of(node);
    if (command == "delete") return answer_of(node->remove(call_));
    if (command == "read") {
      return answer_of(node->get_contents(call_), [](const chubby::Contents& read) {
        return fmt::format("{} {}", read.stat.content_generation, read.contents);
      });
    }
    if (command == "write") {
      const auto generation = creates ? std::nullopt : std::optional<uint64_t>(std::stoull(words[2]));
      return answer_of(node->set_contents(words[1], generation, call_),
                       [](const chubby::Stat& stat) { return std::to_string(stat.content_generation); });
    }
    return answer_of(node->read_directory(call_), [](const chubby::Directory& directory) {
      std::string names;
      for (const auto& entry : directory) names += entry.name + ' ';
      return names;
    });
  }

  Answer lock(const std::string& path, bool is_shared, bool waits) {
    const auto mode = is_shared ? chubby::LockMode::shared : chubby::LockMode::exclusive;
    auto lock = Lock::acquire(client_, path, {.mode = mode, .wait = waits}, call_);
    if (!lock) return answer_of(lock);
    const Lock& held = locks_.insert_or_assign(path, *std::move(lock)).first->second;
    return fmt::format("{} {}", held.generation(), held.sequencer());
  }

  Answer increment(const std::string& path) const {
    const auto lock = Lock::acquire(client_, path, {}, call_);
    if (!lock) return answer_of(lock);
    const auto read = lock->handle().get_contents(call_);
    if (!read) return answer_of(read);
    return answer_of(lock->handle().set_contents(std::to_string(std::stoi('0' + read->contents) + 1), {}, call_));
  }

  Answer count(const std::string& path, size_t threads, int rounds) const {
    std::vector<std::future<Answer>> workers(threads);
    for (auto& worker : workers) {
      worker = std::async(std::launch::async, [&] {
        Answer answer;
        for (int round = 0; round < rounds && answer; ++round) answer = increment(path);
        return answer;
      });
    }
    for (auto& worker : workers) {
      if (Answer answer = worker.get(); !answer) return answer;
    }
    return "";
  }

  Client& client_;
  CallOptions call_{.timeout = Duration::seconds(60)};
  std::map<std::string, Lock> locks_;
  SequencerVerifier verifier_;
};

void print(const Answer& answer) {
  static const std::map<CallCode, std::string> names = {{CallCode::no_node, "no_node"},
                                                        {CallCode::generation_mismatch, "generation_mismatch"},
                                                        {CallCode::not_empty, "not_empty"},
                                                        {CallCode::not_a_file, "not_a_file"},
                                                        {CallCode::not_a_directory, "not_a_directory"},
                                                        {CallCode::permission_denied, "permission_denied"},
                                                        {CallCode::too_large, "too_large"},
                                                        {CallCode::bad_argument, "bad_argument"},
                                                        {CallCode::lock_held, "lock_held"},
                                                        {CallCode::lock_not_held, "lock_not_held"},
                                                        {CallCode::session_expired, "session_expired"},
                                                        {CallCode::deadline_exceeded, "timeout"}};
  if (answer) {
    std::cout << "ok " << *answer;
  } else {
    const auto& [code, message] = answer.error();
    std::cout << (names.contains(code) ? names.at(code) : "unknown") << ' ' << message;
  }
  std::cout << '\n' << std::flush;
}

void serve(Words arguments) {
  chubby::Options options{.ttl = Duration::millis(std::stoi(arguments[1]))};
  if (arguments.size() > 2) {
    options.encryption =
        make_encryption({.authorities = arguments[2], .certificate = arguments[3], .key = arguments[4]}).value();
    options.user = arguments[5];
    options.password = arguments[6];
  }
  const auto client = Client::create(arguments[0], options).value();
  print(answer_of(client->check_sequencer("")));
  Driver driver(*client);
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream stream(line);
    const std::vector<std::string> words(std::istream_iterator<std::string>(stream), {});
    print(driver.run(words.front(), Words(words).subspan(1)));
  }
}

}  // namespace
}  // namespace conclave::blocking

int main(int argc, char** argv) {
  conclave::blocking::serve(std::vector<std::string>(argv + 1, argv + argc));
}
