// For tests: a program that is a member of the group "notes", on a machine of its own in the simulator's world.
#pragma once

#include <memory>
#include <string>

#include "client/blocking/client.h"
#include "client/blocking/group/group.h"
#include "client/blocking/group/testing/notes.h"
#include "client/blocking/testing/stage.h"
#include "client/chubby/fake.h"

namespace conclave::group {

class Machine {
 public:
  Machine(blocking::Stage& stage, chubby::FakeCell& cell, sim::World& world, uint32_t number)
      : number_(number), loop_(stage.make_loop(world.client(number))) {
    client_ = std::make_unique<blocking::Client>(loop_, [&](env::Executor& executor) {
      auto made = std::make_unique<chubby::Fake>(cell, executor);
      session = made.get();
      return made;
    });
  }

  Outcome<void> join(Duration timeout = Duration::seconds(30), bool listens = false) {
    auto joined = Group::join(*client_, "notes", notes,
                              {.name = std::to_string(number_),
                               .address = to_string(sim::World::address(sim::World::kFirstClient + number_, 7400)),
                               .listens = listens},
                              {.timeout = timeout});
    if (!joined) return std::unexpected(joined.error());
    group = *std::move(joined);
    return {};
  }
  // As if its process were killed: its streams close, and nothing listens there any more.
  void kill() { client_.reset(); }
  blocking::Client& client() { return *client_; }
  bool is_up() const { return client_ != nullptr; }

  Notes notes;
  chubby::Fake* session = nullptr;

 private:
  const uint32_t number_;
  blocking::LoopThread loop_;
  std::unique_ptr<blocking::Client> client_;

 public:
  std::unique_ptr<Group> group;  // last: it goes first
};

}  // namespace conclave::group
