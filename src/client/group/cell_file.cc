#include "client/group/cell_file.h"

#include <utility>

#include "group/record.h"

namespace conclave::group {
namespace {

constexpr Duration kRetryPause = Duration::millis(200);  // after a failure

bool is_missing(chubby::CallCode code) {
  return code == chubby::CallCode::no_node || code == chubby::CallCode::handle_invalid;
}

bool is_hopeless(chubby::CallCode code) {
  return code == chubby::CallCode::permission_denied || code == chubby::CallCode::bad_argument ||
         code == chubby::CallCode::wrong_cell || code == chubby::CallCode::not_a_file;
}

}  // namespace

CellFile::CellFile(chubby::LockService& service, env::Executor& executor, env::Entropy& entropy, std::string path,
                   Listener listener)
    : service_(service),
      executor_(executor),
      entropy_(entropy),
      path_(std::move(path)),
      listener_(std::move(listener)) {}

CellFile::~CellFile() {
  executor_.cancel(timer_);
  if (handle_ != chubby::HandleId()) service_.close(handle_, nullptr);
}

void CellFile::read() {
  wanted_ = true;
  again_ = busy_;
  there_.reset();
  begin();
}

void CellFile::write(View view) {
  wanted_ = true;
  proposal_ = std::move(view);
  if (proposal_->key.empty()) proposal_->key = entropy_.bytes(kKeyBytes);
  begin();
}

void CellFile::forget() {
  wanted_ = again_ = false;
  proposal_.reset();
}

void CellFile::begin() {
  if (busy_ || !wanted_) return;
  busy_ = true;
  if (handle_ == chubby::HandleId()) return open();
  if (!there_) return look();
  if (proposal_ && proposal_->number > there_->number) return put();
  proposal_.reset();
  answer(View(*there_));
}

void CellFile::answer(const View& there) {
  busy_ = wanted_ = false;
  listener_.on_view(there);
  if (again_ && !busy_) read();
}

// Members watch the file, so that those of a group that was forgotten stop confirming messages. With another master
// the cell may be one that was made from a backup.
chubby::OpenOptions CellFile::options() {
  return {.mode = {.read = true, .write = true},
          .events = {.contents = true},
          .on_event = alive_.guard([this](const chubby::Event& /*contents, fail-over, or invalid*/) { read(); })};
}

void CellFile::open() {
  service_.open(path_, options(), alive_.guard([this](const chubby::Outcome<chubby::Opened>& opened) {
    if (opened) {
      handle_ = opened->handle;
      return look();
    }
    if (!is_missing(opened.error().code)) return on_failure(opened.error());
    if (proposal_) return create();
    answer(View());
  }));
}

// The directory first; whoever makes the file has written the first view.
void CellFile::create() {
  const auto make = [this, contents = to_text(*proposal_)](const chubby::Outcome<chubby::Opened>& directory) {
    if (!directory) return on_failure(directory.error());
    service_.close(directory->handle, nullptr);
    chubby::OpenOptions options = this->options();
    options.creation = chubby::Creation::if_missing;
    options.contents = contents;
    service_.open(path_, std::move(options), alive_.guard([this](const chubby::Outcome<chubby::Opened>& opened) {
      if (!opened) return on_failure(opened.error());
      handle_ = opened->handle;
      look();
    }));
  };
  service_.open(kDirectory, {.creation = chubby::Creation::if_missing, .directory = true}, alive_.guard(make));
}

void CellFile::look() {
  again_ = false;
  service_.get_contents(handle_, alive_.guard([this](const chubby::Outcome<chubby::Contents>& contents) {
    if (!contents) return on_failure(contents.error());
    auto view = parse_view(contents->contents);
    if (!view) return on_failure({.code = chubby::CallCode::bad_argument, .message = view.error().message});
    there_ = *std::move(view);
    generation_ = contents->stat.content_generation;
    busy_ = false;
    begin();
  }));
}

void CellFile::put() {
  service_.set_contents(handle_, to_text(*proposal_), generation_,
                        alive_.guard([this, written = *proposal_](const chubby::Outcome<chubby::Stat>& stat) {
                          if (stat) {
                            there_ = written;
                            generation_ = stat->content_generation;
                          } else if (stat.error().code == chubby::CallCode::generation_mismatch) {
                            there_.reset();
                          } else {
                            return on_failure(stat.error());
                          }
                          busy_ = false;
                          begin();
                        }));
}

// Whether a write took effect is not known then: the next attempt reads first.
void CellFile::on_failure(const chubby::CallError& why) {
  there_.reset();
  if (handle_ != chubby::HandleId()) service_.close(std::exchange(handle_, chubby::HandleId()), nullptr);
  if (why.code == chubby::CallCode::session_expired) service_.restart();
  if (!is_missing(why.code)) {
    std::string words = path_ + ": " + std::string(to_string(why.code));
    if (!why.message.empty()) words += ": " + why.message;
    listener_.on_trouble(words, is_hopeless(why.code));
  }
  timer_ = executor_.schedule(kRetryPause, alive_.guard([this] {
    busy_ = false;
    begin();
  }));
}

}  // namespace conclave::group
