#include "client/flow/seat.h"

#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "flow/record.h"
#include "wire/chubby/sequencer.h"

namespace conclave::flow {

using namespace chubby;

namespace {

constexpr int kTriesMax = 3;
constexpr std::string_view kNetworkKey = "network ";

}  // namespace

Seat::Seat(LockService& service, Taker taker, Hear hear)
    : service_(service),
      taker_(std::move(taker)),
      hear_(std::move(hear)),
      record_(service, taker_.flow, [this](const Outcome<Contents>& there) { hear_.record(there); }) {}

Seat::~Seat() {
  if (lock_ != HandleId()) service_.close(lock_, nullptr);
}

std::string Seat::mark() const {
  const std::string holder = fmt::format("{:016x} {}\n", taker_.place, taker_.where);
  return taker_.network.empty() ? holder : fmt::format("{}{}{}\n", holder, kNetworkKey, taker_.network);
}

// The record first: it makes the directory.
void Seat::take() {
  service_.open(taker_.flow.substr(0, taker_.flow.rfind('/')), {.creation = Creation::if_missing, .directory = true},
                alive_.guard([this](const Outcome<Opened>& opened) {
                  if (!opened) return told(opened.error());
                  service_.close(opened->handle, nullptr);
                  open();
                }));
}

void Seat::open() {
  if (++tries_ > kTriesMax) {
    return told(fail(ErrorKind::unavailable,
                     "cannot register the process name in the flow: other processes keep registering the same name"));
  }
  service_.open(lock_path(taker_.flow, taker_.name),
                {.mode = {.read = true, .write = true},
                 .creation = Creation::if_missing,
                 .contents = mark(),
                 .on_event = alive_.guard([this](const chubby::Event& event) {
                   if (event.kind != EventKind::handle_invalid || event.handle != lock_ || !is_held_) return;
                   is_held_ = false;
                   hear_.lost();
                 })},
                alive_.guard([this](const Outcome<Opened>& opened) {
                  if (!opened) return told(opened.error());
                  lock_ = opened->handle;
                  try_lock();
                }));
}

void Seat::try_lock() {
  service_.try_acquire(lock_, LockMode::exclusive, alive_.guard([this](const Outcome<Acquired>& acquired) {
    if (acquired) {
      is_held_ = true;
      service_.set_contents(lock_, mark(), std::nullopt, nullptr);
      return told(acquired->generation);
    }
    const CallCode code = acquired.error().code;
    if (code == CallCode::lock_held || code == CallCode::lock_delayed) return look_who_has_it();
    if (code == CallCode::handle_invalid) return open();
    told(acquired.error());
  }));
}

void Seat::look_who_has_it() {
  service_.get_contents(lock_, alive_.guard([this](const Outcome<Contents>& read) {
    const HandleId file = std::exchange(lock_, HandleId());
    if (read && read->contents.starts_with(fmt::format("{:016x} ", taker_.place))) {
      service_.remove(file, alive_.guard([this](const Outcome<void>&) { open(); }));
      return service_.close(file, nullptr);
    }
    service_.close(file, nullptr);
    if (!read && read.error().code == CallCode::handle_invalid) return open();
    if (!read) return told(read.error());
    std::string_view holder = read->contents;
    take_until(' ', &holder);
    told(fail(ErrorKind::unavailable, fmt::format("the process `{}` of {} is already running at {} with another data "
                                                  "directory, or it stopped only seconds ago and is still registered",
                                                  taker_.name, taker_.flow, take_line(&holder))));
  }));
}

void Seat::told(const CallError& error) {
  told(fail(error.code == CallCode::session_expired ? ErrorKind::closed : ErrorKind::unavailable,
            "cannot register the process name in the flow: " +
                (error.message.empty() ? std::string(to_string(error.code)) : error.message)));
}

void Seat::told(Result<uint64_t> life) {
  if (auto taken = std::exchange(hear_.taken, nullptr)) taken(std::move(life));
}

// The answer is wanted now: without a session nobody is let in.
void Seat::check(std::string_view sequencer, std::move_only_function<void(bool)> done) {
  service_.check_sequencer(sequencer, alive_.guard([done = std::move(done)](const Outcome<bool>& valid) mutable {
    done(valid.value_or(false));
  }));
}

void Seat::network_of(const Name& name, uint64_t life, std::move_only_function<void(std::string)> done) {
  const std::string path = lock_path(taker_.flow, name);
  auto on_contents = [done = std::move(done)](BytesView mark) mutable {
    take_line(&mark);
    const std::string_view line = take_line(&mark);
    done(std::string(line.starts_with(kNetworkKey) ? line.substr(kNetworkKey.size()) : ""));
  };
  auto on_checked = [this, path, on_contents = std::move(on_contents)](bool is_held) mutable {
    if (!is_held) return on_contents("");
    auto on_opened = [this, on_contents = std::move(on_contents)](const Outcome<Opened>& opened) mutable {
      if (!opened) return on_contents("");
      auto on_read = [this, file = opened->handle,
                      on_contents = std::move(on_contents)](const Outcome<Contents>& read) mutable {
        service_.close(file, nullptr);
        on_contents(read ? BytesView(read->contents) : BytesView());
      };
      service_.get_contents(opened->handle, alive_.guard(std::move(on_read)));
    };
    service_.open(path, {}, alive_.guard(std::move(on_opened)));
  };
  check(Sequencer{.path = path, .exclusive = true, .generation = life}.text(), std::move(on_checked));
}

}  // namespace conclave::flow
