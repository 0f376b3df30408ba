// A map that several processes keep in memory together. What one of them has confirmed all have, so no crash loses it
// as long as one of them is left.
//
//   map HOST:PORT,... ADDRESS [COMMAND...]
//
// ADDRESS is HOST:PORT of this process, by which the others reach it. Without COMMAND they are read from standard
// input, one a line:
//
//   set KEY VALUE    confirmed by `ok`
//   get KEY          as new as any `ok` given before, by whichever process
//   state            position among all messages, number of keys, checksum: the same for all at one position
#include <conclave/client/blocking/group/group.h>
#include <cstdint>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <sstream>
#include <string>

namespace group = conclave::group;

namespace {

// [service]
class Map : public group::Service {
 public:
  void deliver(const Message& message) override {
    const std::lock_guard lock(mutex_);
    const size_t space = message.content.find(' ');
    values_[std::string(message.content.substr(0, space))] = message.content.substr(space + 1);
    position_ = message.position;
  }
  void save(group::Sink& out) override {
    const std::lock_guard lock(mutex_);
    out.write(std::to_string(position_));
    for (const auto& [key, value] : values_) {
      out.write(key);
      out.write(value);
    }
  }
  void load(group::Source& in) override {
    const std::lock_guard lock(mutex_);
    values_.clear();
    position_ = std::stoull(in.read().value());
    while (auto key = in.read()) values_[*key] = in.read().value();
  }
  // [end]

  std::string get(const std::string& key) const {
    const std::lock_guard lock(mutex_);
    const auto found = values_.find(key);
    return found == values_.end() ? "(none)" : found->second;
  }
  std::string state() const {
    const std::lock_guard lock(mutex_);
    uint64_t sum = 14695981039346656037ULL;  // FNV-1a
    for (const auto& [key, value] : values_) {
      for (const char c : (key + ' ').append(value) + '\n') sum = (sum ^ static_cast<uint8_t>(c)) * 1099511628211ULL;
    }
    std::ostringstream out;
    out << position_ << ' ' << values_.size() << ' ' << std::hex << sum;
    return out.str();
  }

 private:
  mutable std::mutex mutex_;  // the program reads while the group delivers
  std::map<std::string, std::string> values_;
  uint64_t position_ = 0;
};

// [commands]
std::string carry_out(group::Group& members, const Map& map, const std::string& command) {
  std::istringstream words(command);
  std::string verb, rest;
  words >> verb >> std::ws;
  std::getline(words, rest);
  if (verb == "set" && rest.contains(' ')) {
    const auto sent = members.multicast(rest);
    return sent ? "ok" : "not known: " + sent.error().message;
  }
  if (verb != "get" && verb != "state") return "set KEY VALUE, get KEY or state?";
  const auto current = members.barrier();
  if (!current) return "not known: " + current.error().message;
  return verb == "get" ? map.get(rest) : map.state();
}
// [end]

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) {
    std::cerr << "usage: map HOST:PORT,... ADDRESS [COMMAND...]\n";
    return 2;
  }
  // [join]
  auto client = conclave::blocking::Client::create(argv[1]);
  if (!client) {
    std::cerr << "map: " << client.error().message << '\n';
    return 2;
  }
  Map map;
  auto members =
      group::Group::join(**client, "map", map, {.address = argv[2], .on_waiting = [](const std::string& why) {
                                                  if (!why.empty()) std::cerr << "waits: " << why << '\n';
                                                }});
  if (!members) {
    std::cerr << "map: " << members.error().message << '\n';
    return 1;
  }
  // [end]
  std::string command;
  for (int i = 3; i < argc; ++i) command += std::string(argv[i]) + ' ';
  if (argc > 3) {
    command.pop_back();
    std::cout << carry_out(**members, map, command) << '\n';
    return 0;
  }
  std::cout << "ready" << std::endl;
  while (std::getline(std::cin, command)) std::cout << carry_out(**members, map, command) << std::endl;
}
