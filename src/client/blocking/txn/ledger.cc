#include "client/blocking/txn/ledger.h"

#include <algorithm>
#include <fmt/format.h>
#include <random>
#include <utility>

#include "client/blocking/txn/history.h"

namespace conclave::txn {

using blocking::CallOptions;
using blocking::Handle;
using chubby::CallCode;
using chubby::Creation;
using commit::kCellFile;

namespace {

constexpr chubby::Mode kReadWrite = {.read = true, .write = true};
constexpr chubby::Mode kWrite = {.read = false, .write = true};

// "NOW FORMER FORMER ..."
std::optional<Ledger::Names> parse_names(std::string_view text) {
  Ledger::Names names;
  for (size_t end = 0; end != std::string_view::npos; text.remove_prefix(std::min(end + 1, text.size()))) {
    end = text.find(' ');
    const std::string_view word = text.substr(0, end);
    if (!is_cell_name(word)) return std::nullopt;
    if (names.now.empty()) {
      names.now = word;
    } else {
      names.former.emplace_back(word);
    }
  }
  return names;
}

// What is there instead of what was expected.
bool somebody_changed_it(const chubby::CallError& error) {
  return error.code == CallCode::generation_mismatch || error.code == CallCode::handle_invalid ||
         error.code == CallCode::no_node;
}

}  // namespace

std::string random_digits(size_t count) {
  std::random_device device;
  std::string text;
  for (size_t i = 0; i < count; ++i) text += "0123456789abcdef"[device() % 16];
  return text;
}

std::string random_digits(const blocking::Core& core, size_t count) {
  std::string text;
  for (size_t i = 0; i < count; ++i) text += "0123456789abcdef"[core.random() % 16];
  return text;
}

std::string words(const chubby::CallError& error) {
  const std::string_view code = chubby::to_string(error.code);
  if (error.message.contains(code)) return error.message;
  return error.message.empty() ? std::string(code) : fmt::format("{}: {}", code, error.message);
}

// The directory is made when something is missing, so that it costs nothing later.
chubby::Outcome<Handle> Ledger::open(std::string_view name, const chubby::OpenOptions& options,
                                     const CallOptions& call) const {
  auto opened = client_.open(path(name), options, call);
  const bool missing = !opened && opened.error().code == CallCode::no_node && options.creation != Creation::never;
  if (!missing) return opened;
  auto made = client_.open(directory_, {.creation = Creation::if_missing, .directory = true}, call);
  if (!made) return made;
  return client_.open(path(name), options, call);
}

chubby::Outcome<Ledger::Names> Ledger::names(const CallOptions& call) const {
  auto file = client_.open(path(kCellFile), {}, call);
  if (!file && file.error().code == CallCode::no_node) {
    file = open(
        kCellFile,
        {.mode = kReadWrite, .creation = Creation::if_missing, .contents = random_digits(*client_.core(), kCellDigits)},
        call);
  }
  if (!file) return std::unexpected(std::move(file.error()));
  return read_names(*file, call);
}

chubby::Outcome<std::optional<Ledger::Names>> Ledger::find_names(const CallOptions& call) const {
  const auto file = client_.open(path(kCellFile), {}, call);
  if (!file && file.error().code == CallCode::no_node) return std::nullopt;
  if (!file) return std::unexpected(file.error());
  return read_names(*file, call);
}

chubby::Outcome<Ledger::Names> Ledger::read_names(const Handle& file, const CallOptions& call) const {
  const auto read = file.get_contents(call);
  if (!read) return std::unexpected(read.error());
  auto names = parse_names(read->contents);
  if (!names) return chubby::failed(CallCode::bad_argument, path(kCellFile) + " does not contain a valid cell name");
  names->generation = read->stat.content_generation;
  return *std::move(names);
}

chubby::Outcome<std::string> Ledger::cell(const CallOptions& call) const {
  auto read = names(call);
  if (!read) return std::unexpected(std::move(read.error()));
  return std::move(read->now);
}

chubby::Outcome<void> Ledger::renew(const Names& read, bool restored, const CallOptions& call) const {
  std::string text = restored ? random_digits(*client_.core(), kCellDigits) + ' ' + read.now : read.now;
  for (const std::string& former : read.former) text += ' ' + former;
  const auto file = client_.open(path(kCellFile), {.mode = kWrite}, call);
  if (!file) return std::unexpected(file.error());
  const auto written = file->set_contents(text, read.generation, call);
  if (!written && !somebody_changed_it(written.error())) return std::unexpected(written.error());
  return {};
}

chubby::Outcome<Handle> Ledger::mark(const CallOptions& call) const {
  return open(commit::mark_name(random_digits(*client_.core(), kTransactionDigits)),
              {.mode = kReadWrite, .creation = Creation::must, .ephemeral = true}, call);
}

chubby::Outcome<Ledger::Entry> Ledger::create(std::string_view transaction, const Record& record,
                                              const CallOptions& call) const {
  auto file = open(transaction, {.mode = kWrite, .creation = Creation::must, .contents = to_text(record)}, call);
  if (!file) return std::unexpected(std::move(file.error()));
  const chubby::Stat& stat = file->stat();
  const uint64_t generation = stat.content_generation;
  const int64_t modified_ms = stat.modified_ms;
  return Entry{.file = *std::move(file), .record = record, .generation = generation, .modified_ms = modified_ms};
}

chubby::Outcome<std::optional<Ledger::Entry>> Ledger::find(std::string_view transaction,
                                                           const CallOptions& call) const {
  const auto fail_or_none = [](chubby::CallError error) -> chubby::Outcome<std::optional<Entry>> {
    if (error.code == CallCode::no_node || error.code == CallCode::handle_invalid) return std::nullopt;
    return std::unexpected(std::move(error));
  };
  auto file = client_.open(path(transaction), {.mode = kReadWrite}, call);
  if (!file) return fail_or_none(std::move(file.error()));
  auto read = file->get_contents(call);
  if (!read) return fail_or_none(std::move(read.error()));
  auto record = parse_record(read->contents);
  if (!record) return chubby::failed(CallCode::bad_argument, path(transaction) + ": " + record.error().message);
  return Entry{.file = *std::move(file),
               .record = *std::move(record),
               .generation = read->stat.content_generation,
               .modified_ms = read->stat.modified_ms};
}

chubby::Outcome<std::vector<std::string>> Ledger::list(const CallOptions& call) const {
  std::vector<std::string> names;
  const auto directory = client_.open(directory_, {}, call);
  if (!directory && directory.error().code == CallCode::no_node) return names;
  if (!directory) return std::unexpected(directory.error());
  const auto listed = directory->read_directory(call);
  if (!listed) return std::unexpected(listed.error());
  for (const chubby::DirectoryEntry& entry : *listed) {
    if (is_transaction_name(entry.name)) names.push_back(entry.name);
  }
  return names;
}

chubby::Outcome<Decision> Ledger::decide(std::string_view transaction, Entry& entry, Decision decision,
                                         const CallOptions& call) const {
  while (entry.record.state == Decision::open) {
    Record decided = entry.record;
    decided.state = decision;
    const auto written = entry.file.set_contents(to_text(decided), entry.generation, call);
    if (written) {
      entry.record = std::move(decided);
      entry.generation = written->content_generation;
      entry.modified_ms = written->modified_ms;
      break;
    }
    if (!somebody_changed_it(written.error())) return std::unexpected(written.error());
    auto now = find(transaction, call);
    if (!now) return std::unexpected(std::move(now.error()));
    if (!*now) return recall(transaction, call);
    entry = *std::move(*now);
  }
  return entry.record.state;
}

chubby::Outcome<Decision> Ledger::recall(std::string_view transaction, const CallOptions& call) const {
  const auto known = names(call);
  if (!known) return std::unexpected(known.error());
  return History::read(client_, directory_, transaction, call).transform([&](const History& history) {
    return is_dated_by(transaction, known->now) ? history.outcome() : history.listed();
  });
}

chubby::Outcome<void> Ledger::write(const Entry& entry, const CallOptions& call) const {
  const auto written = entry.file.set_contents(to_text(entry.record), entry.generation, call);
  if (!written) return std::unexpected(written.error());
  return {};
}

void Ledger::save(Entry entry) const {
  client_.post([id = entry.file.id(), text = to_text(entry.record), generation = entry.generation](
                   chubby::LockService& service) { service.set_contents(id, text, generation, nullptr); });
}

// The handle is closed behind it.
void Ledger::forget(Entry entry) const {
  client_.post([id = entry.file.id()](chubby::LockService& service) { service.remove(id, nullptr); });
}

}  // namespace conclave::txn
