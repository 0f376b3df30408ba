#include "client/recipes/election.h"

namespace conclave::chubby {

void Election::run(const Bytes& identity, std::function<void(const CallError&)> failed) {
  const auto give_up = [failed = std::move(failed)](const CallError& why) {
    if (failed) failed(why);
  };
  const auto has_resigned = [this, before = resignations_] { return resignations_ != before; };
  const auto on_written = [=, this](const Outcome<Stat>& written) {
    if (has_resigned()) return give_up({.code = CallCode::cancelled});
    if (!written) {
      sequencer_.clear();
      file_.service().release(file_.handle(), nullptr);
      return give_up(written.error());
    }
    if (sequencer_.empty()) return give_up({.code = CallCode::handle_invalid});
    elected_ = true;
    tell({.identity = identity, .self = true, .sequencer = sequencer_});
  };
  const auto on_acquired = [=, this](Outcome<Acquired> acquired) {
    if (has_resigned()) return give_up({.code = CallCode::cancelled});
    acquiring_ = CallId();
    if (!acquired) return give_up(acquired.error());
    sequencer_ = std::move(acquired->sequencer);
    file_.with<Stat>(file_.guarded(on_written), [this, identity](HandleId handle, Completion<Stat> done) {
      file_.service().set_contents(handle, identity, std::nullopt, std::move(done));
    });
  };
  look();
  file_.with<Acquired>(file_.guarded(on_acquired), [=, this](HandleId handle, Completion<Acquired> done) {
    if (has_resigned()) return give_up({.code = CallCode::cancelled});
    acquiring_ = file_.service().acquire(handle, LockMode::exclusive, std::move(done));
  });
}

void Election::resign(Completion<void> done) {
  ++resignations_;
  elected_ = false;
  // A call that cannot be cancelled any more may have been granted.
  if (acquiring_ != CallId() && !file_.service().cancel(std::exchange(acquiring_, CallId())))
    file_.service().release(file_.handle(), nullptr);
  if (std::exchange(sequencer_, {}).empty())
    return file_.with<void>(std::move(done), [](HandleId, Completion<void> then) {
      if (then) then({});
    });
  // First the name, then the lock: an observer must not take us for the primary when the next one is at it.
  file_.with<void>(std::move(done), [this](HandleId handle, Completion<void> then) {
    file_.service().set_contents(handle, "", std::nullopt, nullptr);
    file_.service().release(handle, std::move(then));
  });
}

void Election::look() {
  file_.with<Contents>(
      file_.guarded([this](const Outcome<Contents>& read) {
        if (!read || elected_) return;  // who is primary knows best
        tell({.identity = read->contents, .self = false, .sequencer = {}});
      }),
      [this](HandleId handle, Completion<Contents> done) { file_.service().get_contents(handle, std::move(done)); });
}

void Election::on_file_gone() {
  sequencer_.clear();
  if (std::exchange(elected_, false)) tell({});
}

void Election::tell(Primary primary) {
  if (known_ && primary == primary_) return;
  known_ = true;
  primary_ = std::move(primary);
  const Listener listener = listener_;
  const Primary told = primary_;
  if (listener) listener(told);  // may destroy *this
}

}  // namespace conclave::chubby
