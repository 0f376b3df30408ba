#include "client/rollout/reports.h"

#include <utility>

#include "client/rollout/nodes.h"

namespace conclave::rollout {

Reports::Reports(Context& context, std::string_view directory)
    : context_(context), directory_(context.service(), node_in(directory, kReportsName), {}) {}

void Reports::read(Done done) {
  done_ = std::move(done);
  error_.reset();
  directory_.with<chubby::Directory>(
      directory_.guarded([this](const chubby::Outcome<chubby::Directory>& listing) { on_listing(listing); }),
      [this](chubby::HandleId handle, chubby::Completion<chubby::Directory> listed) {
        context_.service().read_directory(handle, std::move(listed));
      });
}

void Reports::on_listing(const chubby::Outcome<chubby::Directory>& listing) {
  if (!listing && !is_gone(listing.error())) error_ = listing.error();
  std::map<std::string, Known> former = std::exchange(known_, {});
  for (const chubby::DirectoryEntry& entry : listing.value_or(chubby::Directory())) {
    // A persistent file is a copy, made by an import or a mirror; no follower keeps it up to date.
    if (!entry.stat.ephemeral) continue;
    auto known = former.extract(entry.name);
    if (known && known.mapped().revision == revision_of(entry.stat)) {
      known_.insert(std::move(known));
    } else {
      unread_.push_back(entry.name);
    }
  }
  read_more();
}

// The handle is closed at once, because any open handle keeps an ephemeral file alive.
void Reports::read_file(const std::string& file) {
  ++unanswered_;
  context_.service().open(
      node_in(name(), file), {}, directory_.opening([this, file](const chubby::Outcome<chubby::Opened>& opened) {
        if (!opened) return on_file(file, std::unexpected(opened.error()));
        context_.service().get_contents(
            opened->handle,
            directory_.guarded([this, file, handle = opened->handle](const chubby::Outcome<chubby::Contents>& read) {
              context_.service().close(handle, nullptr);
              on_file(file, read);
            }));
      }));
}

void Reports::on_file(const std::string& file, const chubby::Outcome<chubby::Contents>& contents) {
  if (contents) {
    // A report that cannot be read still stands for a machine, which confirms nothing.
    const Report unreadable{.machine = file.substr(0, file.rfind('.')),
                            .failing = true,
                            .error = "the machine's status report is malformed"};
    known_[file] = {.revision = revision_of(contents->stat),
                    .report = parse_report(contents->contents).value_or(unreadable)};
  } else if (!is_gone(contents.error())) {
    error_ = contents.error();
  }
  --unanswered_;
  read_more();
}

void Reports::read_more() {
  constexpr size_t kOpenMax = 64;  // files at a time
  if (error_) unread_.clear();
  for (; !unread_.empty() && unanswered_ < kOpenMax; unread_.pop_back()) read_file(unread_.back());
  if (unanswered_ > 0) return;
  const Done done = std::exchange(done_, nullptr);
  if (error_) return done(std::unexpected(*error_));
  std::vector<Report> reports;
  reports.reserve(known_.size());
  for (const auto& [file, known] : known_) reports.push_back(known.report);
  done(reports);
}

}  // namespace conclave::rollout
