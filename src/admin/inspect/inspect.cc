#include "admin/inspect/inspect.h"

#include <filesystem>
#include <fmt/ranges.h>
#include <memory>
#include <system_error>
#include <vector>

#include "base/printing/json.h"
#include "base/printing/printable.h"
#include "consensus/factory/factory.h"
#include "os/files/files.h"
#include "os/log/log_line.h"
#include "state/txn/batch.h"
#include "state/txn/text.h"
#include "storage/inspect.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

struct Place {
  std::string root;       // what os::Files is opened on
  std::string directory;  // of the journal, below it
  std::string file;       // only this one is shown; empty: all
};

Result<Place> find_journal(const std::string& path) {
  std::error_code error;
  const fs::path full = fs::absolute(path, error).lexically_normal();
  const fs::path trimmed = full.has_filename() ? full : full.parent_path();
  if (fs::is_directory(trimmed / "journal", error)) return Place{trimmed.string(), "journal", ""};
  if (fs::is_directory(trimmed, error)) return Place{trimmed.parent_path().string(), trimmed.filename().string(), ""};
  if (!fs::exists(trimmed, error)) return fail(ErrorKind::not_found, path + ": there is no such file or directory");
  const fs::path directory = trimmed.parent_path();
  return Place{directory.parent_path().string(), directory.filename().string(), trimmed.filename().string()};
}

std::string_view kind_name(consensus::EntryKind kind) {
  switch (kind) {
    case consensus::EntryKind::noop:
      return "noop";
    case consensus::EntryKind::transaction:
      return "transaction";
    case consensus::EntryKind::membership:
      return "membership";
  }
  return "unknown";
}

std::string hard_state_text(EngineNumber engine, const consensus::HardState& state) {
  const std::string own = consensus::describe(engine, state);
  return fmt::format("promised={} committed={}{}{}", to_string(state.promised), state.committed.value,
                     own.empty() ? "" : " ", own);
}

void print_summary(const storage::JournalSummary& summary, EngineNumber engine, FILE* out) {
  fmt::print(out, "{} segments, {} batches, {} records, {} bytes\n", summary.segments, summary.batches, summary.records,
             summary.bytes);
  if (summary.last.value != 0) fmt::print(out, "entries {} to {}\n", summary.first.value, summary.last.value);
  fmt::print(out, "hard state: {}\n", hard_state_text(engine, summary.hard_state));
  if (!summary.damaged.empty()) {
    std::string positions;
    for (const Index index : summary.damaged) positions += " " + std::to_string(index.value);
    fmt::print(out, "log positions to be repaired from peers:{}\n", positions);
  }
  if (summary.clean()) {
    fmt::print(
        out, "clean{}\n",
        summary.torn_tail ? ", except for a torn tail (an incomplete last write), which a restart discards" : "");
  } else {
    fmt::print(out, "{} problems{}\n", summary.problems,
               summary.fatal > 0 ? fmt::format(", {} of which prevent the replica from starting", summary.fatal) : "");
  }
}

std::string summary_json(const storage::JournalSummary& summary, const std::vector<std::string>& problems) {
  std::vector<uint64_t> damaged;
  damaged.reserve(summary.damaged.size());
  for (const Index index : summary.damaged) damaged.push_back(index.value);
  return fmt::format(
      R"({{"clean":{},"torn_tail":{},"segments":{},"batches":{},"records":{},"bytes":{},"first":{},"last":{},)"
      R"("damaged":[{}],"problems":[{}]}})"
      "\n",
      summary.clean(), summary.torn_tail, summary.segments, summary.batches, summary.records, summary.bytes,
      summary.first.value, summary.last.value, fmt::join(damaged, ","), fmt::join(problems, ","));
}

struct Problem {
  std::string path;
  uint64_t offset = 0;
  std::string what;
  bool fatal = false;
};

// What is wrong with a journal, and nothing else of it.
class Problems : public storage::JournalInspector {
 public:
  void on_problem(const storage::JournalProblem& problem) override {
    problems_.push_back({std::string(problem.path), problem.offset, std::string(problem.what), problem.fatal});
  }
  std::vector<Problem> take() { return std::exchange(problems_, {}); }

 private:
  std::vector<Problem> problems_;
};

// What a journal holds, for people and programs. One file of it may be all that is asked for.
class Printer : public Problems {
 public:
  Printer(const JournalInspection& inspection, std::string only_file, FILE* out)
      : inspection_(inspection), only_file_(std::move(only_file)), out_(out) {}

  // Is there anything to judge?
  bool seen() const { return seen_; }
  void end(const storage::JournalSummary& summary, std::vector<Problem> problems) {
    std::erase_if(problems, [this](const Problem& problem) { return !shown(problem.path); });
    print_end(summary, problems);
  }

 protected:
  virtual void print_end(const storage::JournalSummary& summary, const std::vector<Problem>& problems) = 0;
  bool shown(std::string_view path) const {
    return only_file_.empty() || path.substr(path.rfind('/') + 1) == only_file_;
  }
  bool records_shown(std::string_view path) const { return inspection_.records && shown(path); }
  // Returns a description of each transaction in the record, or one empty string if payloads were not requested.
  std::vector<std::string> payload(const storage::JournalRecordView& record) const {
    const bool transaction = record.checksum_ok && record.kind == consensus::EntryKind::transaction;
    if (!inspection_.payload || !transaction || record.payload.empty()) return {""};
    const auto all = state::decode_transactions(record.payload);
    if (!all) return {"not a transaction: " + all.error().message};
    std::vector<std::string> texts;
    for (const state::Transaction& txn : *all) texts.push_back(transaction_text(txn));
    return texts;
  }

  const JournalInspection& inspection_;
  std::string only_file_;
  FILE* out_;
  bool seen_ = false;
};

std::string_view kind_name(const storage::JournalRecordView& record) {
  return record.type == storage::RecordType::entry ? kind_name(record.kind) : "truncation";
}

class TextPrinter final : public Printer {
 public:
  using Printer::Printer;

  void on_segment(const storage::SegmentSeen& segment) override {
    if (!shown(segment.path)) return;
    seen_ = true;
    engine_ = segment.header.engine;
    const bool header_known = segment.standing == storage::SegmentStanding::live;
    fmt::print(out_, "segment {} number={} size={} {}{}\n", segment.path, segment.number, segment.size,
               storage::to_string(segment.standing),
               header_known ? fmt::format(" engine={}", consensus::title_of(segment.header.engine)) : "");
  }
  void on_batch(const storage::JournalBatchView& batch) override {
    if (!records_shown(batch.file)) return;
    fmt::print(out_, "  batch {} at {} length={} records={} {}{}\n", batch.sequence, batch.offset, batch.length,
               batch.records, hard_state_text(engine_, batch.hard_state), batch.checksum_ok ? "" : " DAMAGED");
  }
  void on_record(const storage::JournalRecordView& record) override {
    if (!records_shown(record.file)) return;
    if (!record.identity_known) {
      fmt::print(out_, "    record at {} length={} DAMAGED\n", record.offset, record.length);
      return;
    }
    fmt::print(out_, "    {} index={} ballot={} at {} length={}{}\n", kind_name(record), record.index.value,
               to_string(record.ballot), record.offset, record.length, record.checksum_ok ? "" : " DAMAGED");
    for (const std::string& text : payload(record)) {
      if (!text.empty()) fmt::print(out_, "      {}\n", text);
    }
  }
  void on_lost(const storage::LostBatches& lost) override {
    fmt::print(out_, "LOST batches {} to {}\n", lost.first_sequence, lost.first_sequence + lost.count - 1);
  }
  void on_torn(const storage::TornTail& torn) override {
    if (!shown(torn.path)) return;
    fmt::print(out_, "torn tail in {} at {}: batch {} was cut short by a crash and never acknowledged\n", torn.path,
               torn.offset, torn.sequence);
  }

 private:
  void print_end(const storage::JournalSummary& summary, const std::vector<Problem>& problems) override {
    for (const Problem& problem : problems) {
      fmt::print(out_, "{} {} at {}: {}\n", problem.fatal ? "FATAL" : "DAMAGE", problem.path, problem.offset,
                 problem.what);
    }
    print_summary(summary, engine_, out_);
  }

  EngineNumber engine_ = kFirstEngine;  // of the segment shown last
};

// An object a line, since a journal is long; the last one is all that is wanted without the records.
class JsonPrinter final : public Printer {
 public:
  using Printer::Printer;

  void on_segment(const storage::SegmentSeen& segment) override {
    if (!shown(segment.path)) return;
    seen_ = true;
    if (!inspection_.records) return;
    const bool header_known = segment.standing == storage::SegmentStanding::live;
    fmt::print(out_,
               R"({{"kind":"segment","path":{},"number":{},"size":{},"standing":"{}","engine":{}}})"
               "\n",
               json_string(segment.path), segment.number, segment.size, storage::to_string(segment.standing),
               header_known ? json_string(consensus::title_of(segment.header.engine)) : "null");
  }
  void on_batch(const storage::JournalBatchView& batch) override {
    if (!records_shown(batch.file)) return;
    fmt::print(out_,
               R"({{"kind":"batch","sequence":{},"offset":{},"length":{},"records":{},"promised":"{}","committed":{},)"
               R"("damaged":{}}})"
               "\n",
               batch.sequence, batch.offset, batch.length, batch.records, to_string(batch.hard_state.promised),
               batch.hard_state.committed.value, !batch.checksum_ok);
  }
  void on_record(const storage::JournalRecordView& record) override {
    if (!records_shown(record.file)) return;
    std::string identity;
    if (record.identity_known) {
      identity = fmt::format(R"("type":"{}","index":{},"ballot":"{}",)", kind_name(record), record.index.value,
                             to_string(record.ballot));
    }
    for (const std::string& text : payload(record)) {  // Scripts expect one zxid in a line.
      fmt::print(out_,
                 R"({{"kind":"record",{}"offset":{},"length":{},"damaged":{}{}{}}})"
                 "\n",
                 identity, record.offset, record.length, !record.checksum_ok, text.empty() ? "" : ",",
                 text.empty() ? "" : json_data("transaction", text));
    }
  }

 private:
  void print_end(const storage::JournalSummary& summary, const std::vector<Problem>& problems) override {
    std::vector<std::string> texts;
    texts.reserve(problems.size());
    for (const Problem& problem : problems) {
      texts.push_back(fmt::format(R"({{"path":{},"offset":{},"what":{},"fatal":{}}})", json_string(problem.path),
                                  problem.offset, json_string(problem.what), problem.fatal));
    }
    fmt::print(out_, "{}", summary_json(summary, texts));
  }
};

// A batch that a running server was writing when it was read looks damaged. So damage counts when a second look finds
// the same journal. If the journal never stops changing, it counts when the last two looks find it at the same place.
constexpr int kLooksMax = 10;
Result<> look_again(env::Files& files, const std::string& directory, storage::JournalSummary* summary,
                    std::vector<Problem>* problems) {
  for (int looks = 1; !summary->clean() && looks < kLooksMax; ++looks) {
    Problems found;
    auto again = storage::inspect_journal(files, directory, found);
    if (!again) return std::unexpected(again.error());
    const bool is_same = *again == *summary;
    *summary = *std::move(again);
    const std::vector<Problem> earlier = std::exchange(*problems, found.take());
    if (is_same) break;
    const auto is_same_place = [](const Problem& a, const Problem& b) {
      return a.path == b.path && a.offset == b.offset;
    };
    if (looks + 1 == kLooksMax && std::ranges::find_first_of(*problems, earlier, is_same_place) == problems->end()) {
      problems->clear();
      summary->damaged.clear();
      summary->problems = summary->fatal = 0;
    }
  }
  return {};
}

int report_error(const Error& error, FILE* errors) {
  fmt::print(errors, "conclave: {}: {}\n", to_string(error.kind), printable(error.message));
  return error.kind == ErrorKind::corrupt ? kDamaged : kUnreadable;
}

}  // namespace

int inspect_journal_command(const JournalInspection& inspection, FILE* out, FILE* errors) {
  const auto place = find_journal(inspection.path);
  if (!place) return report_error(place.error(), errors);
  auto files = os::Files::open_directory(place->root);
  if (!files) return report_error(files.error(), errors);
  std::unique_ptr<Printer> printer;
  if (inspection.json) {
    printer = std::make_unique<JsonPrinter>(inspection, place->file, out);
  } else {
    printer = std::make_unique<TextPrinter>(inspection, place->file, out);
  }
  auto summary = storage::inspect_journal(**files, place->directory, *printer);
  if (!summary) return report_error(summary.error(), errors);
  if (!printer->seen()) {
    const std::string_view what =
        place->file.empty() ? "there is no journal in this directory" : "is not a journal file";
    return report_error({ErrorKind::not_found, fmt::format("{}: {}", inspection.path, what)}, errors);
  }
  std::vector<Problem> problems = printer->take();
  if (auto looked = look_again(**files, place->directory, &*summary, &problems); !looked) {
    return report_error(looked.error(), errors);
  }
  printer->end(*summary, std::move(problems));
  return summary->clean() ? kClean : kDamaged;
}

int inspect_snapshot_command(const SnapshotInspection& inspection, FILE* out, FILE* errors) {
  std::error_code error;
  const fs::path full = fs::absolute(inspection.path, error).lexically_normal();
  if (!fs::is_regular_file(full, error)) {
    const std::string_view what = fs::is_directory(full, error)
                                      ? "is a directory: give the path of a snapshot file in it"
                                      : "there is no such file";
    return report_error({ErrorKind::not_found, fmt::format("{}: {}", inspection.path, what)}, errors);
  }
  auto files = os::Files::open_directory(full.parent_path().string());
  if (!files) return report_error(files.error(), errors);
  std::vector<std::string> chunks;  // as JSON
  const auto on_chunk = [&](const storage::SnapshotChunkSeen& chunk) {
    if (!inspection.chunks && chunk.checksum_ok) return;
    if (inspection.json) {
      chunks.push_back(
          fmt::format(R"({{"ordinal":{},"offset":{},"stored":{},"raw":{},"compressed":{},"lasting":{},"damaged":{}}})",
                      chunk.ordinal, chunk.offset, chunk.stored_bytes, chunk.raw_bytes, chunk.compressed, chunk.lasting,
                      !chunk.checksum_ok));
      return;
    }
    fmt::print(out, "chunk {} at {} stored={} raw={}{}{}{}\n", chunk.ordinal, chunk.offset, chunk.stored_bytes,
               chunk.raw_bytes, chunk.compressed ? " compressed" : "", chunk.lasting ? " lasting" : "",
               chunk.checksum_ok ? "" : " DAMAGED");
  };
  const auto totals = storage::inspect_snapshot(**files, full.filename().string(), on_chunk);
  const std::string seen = chunks.empty() ? "" : fmt::format(",\"chunk_list\":[{}]", fmt::join(chunks, ","));
  if (!totals && inspection.json && totals.error().kind == ErrorKind::corrupt) {
    fmt::print(out, "{{\"clean\":false,\"problem\":{}{}}}\n", json_string(totals.error().message), seen);
    return kDamaged;
  }
  if (!totals) return report_error(totals.error(), errors);
  const storage::SnapshotMeta& meta = totals->meta;
  if (inspection.json) {
    fmt::print(out,
               R"({{"clean":true,"index":{},"ballot":"{}","zxid":"{:#x}","cell":"{:016x}","taken":"{}","chunks":{},)"
               R"("bytes":{},"file_bytes":{},"digest":"{:016x}"{}}})"
               "\n",
               meta.index.value, to_string(meta.ballot), meta.zxid.value, meta.cell.value,
               os::format_utc(meta.taken_ms), totals->chunks, totals->raw_bytes, totals->file_bytes, totals->digest,
               seen);
    return kClean;
  }
  fmt::print(out, "state at index {} ballot {} zxid {:#x} of cell {:016x}, taken {}\n", meta.index.value,
             to_string(meta.ballot), meta.zxid.value, meta.cell.value, os::format_utc(meta.taken_ms));
  fmt::print(out, "{} chunks, {} bytes of state in {} bytes of file, digest {:016x}\nclean\n", totals->chunks,
             totals->raw_bytes, totals->file_bytes, totals->digest);
  return kClean;
}

}  // namespace conclave::cli
