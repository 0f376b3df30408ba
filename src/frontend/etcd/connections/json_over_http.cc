#include "frontend/etcd/connections/json_over_http.h"

#include <fmt/format.h>
#include <utility>

#include "frontend/etcd/calls/pages.h"
#include "wire/http/message.h"

namespace conclave::frontend::etcd {
namespace {

using Got = http::RequestReader::Got;

constexpr std::string_view kJson = "Content-Type: application/json\r\n";
constexpr std::string_view kText = "Content-Type: text/plain; charset=utf-8\r\nX-Content-Type-Options: nosniff\r\n";

}  // namespace

JsonOverHttp::~JsonOverHttp() {
  if (call_ != nullptr) abandon(*call_);
}

// --- requests

void JsonOverHttp::on_data(BytesView bytes) {
  if (is_closing_) return;
  if (!unread_.empty()) {
    unread_.append(bytes);
    return read_on();
  }
  read(&bytes);
  unread_ = bytes;
}

void JsonOverHttp::read_on() {
  BytesView in = unread_;
  read(&in);
  unread_.erase(0, unread_.size() - in.size());
  const bool is_done = has_all_data_ && call_ == nullptr && (unread_.empty() || !is_congested());
  if (is_done && !std::exchange(is_closing_, true)) stream_.close_after_writes();
}

void JsonOverHttp::read(BytesView* in) {
  while (!is_closing_ && !waits_for_start_ && (!reader_.is_between_requests() || (is_free() && !in->empty()))) {
    if (!reading_since_ && reader_.is_between_requests()) reading_since_ = now();
    const auto piece = reader_.next(in);
    if (!piece) return refuse(piece.error().kind == ErrorKind::limit ? 431 : 400, piece.error().message);
    if (piece->got == Got::nothing) break;
    piece->got == Got::head ? on_head() : piece->got == Got::body ? on_body(piece->body) : on_end();
  }
  if (reader_.is_between_requests() && in->empty()) reading_since_.reset();
  // Requests that wait for their turn stay with the client.
  in->size() > http::kHeadBytesMax ? stream_.pause_reading() : stream_.resume_reading();
}

void JsonOverHttp::on_head() {
  const http::RequestHead& head = reader_.head();
  has_answer_ = false;
  splitter_ = {};
  if (head.has_origin) return refuse(403, api::kNoWebPages);
  method_ = head.method == "POST" ? api::method_of_json(head.path) : std::nullopt;
  waits_for_start_ = method_ && !calls_.cell().is_ready() && !describes_replica(*method_);
  if (!waits_for_start_) begin_request();
}

void JsonOverHttp::begin_request() {
  if (reader_.head().expects_continue) write(Bytes(http::kContinue));
  if (!method_ || !is_stream(*method_)) return;
  reading_since_.reset();
  begin_call(*method_);
  admit_call();
}

void JsonOverHttp::begin_call(api::Method method) {
  call_ =
      calls_.begin(*this, {.method = method, .format = api::Format::json, .needs_leader = reader_.head().needs_leader},
                   origin_, reader_.head().authorization);
}

void JsonOverHttp::admit_call() {
  const CallPtr call = call_;
  const auto deadline = api::json_deadline(reader_.head().timeout, call->start().began);
  if (!deadline) return call->finish(deadline.error());
  deadline_ = *deadline;
  calls_.on_begun(*call);
}

void JsonOverHttp::on_body(BytesView piece) {
  if (!method_) return;
  while (is_stream(*method_) && call_ != nullptr) {
    const auto end = splitter_.end_in(piece);
    if (!end) break;
    body_.append(piece.substr(0, *end));
    piece.remove_prefix(*end);
    calls_.on_request(CallPtr(call_), std::exchange(body_, {}));
  }
  if (is_stream(*method_) && (call_ == nullptr || !splitter_.begun())) return;
  body_.append(piece);
  const size_t bytes_max = settings().limits.request_sizes.json();
  if (body_.size() <= bytes_max) return;
  // The rest is passed over, since many clients read no answer before they have sent all.
  if (call_ == nullptr) begin_call(*method_);
  CallPtr(call_)->finish(api::message_too_long(std::exchange(body_, {}).size(), bytes_max));
  method_.reset();
}

void JsonOverHttp::on_end() {
  reading_since_.reset();
  const Bytes body = std::exchange(body_, {});
  if (has_answer_ && call_ == nullptr) return on_answered();
  if (!method_) return answer_without_call();
  if (!is_stream(*method_)) begin_call(*method_);
  const CallPtr call = call_;
  if (!is_stream(*method_)) admit_call();
  if (!is_stream(*method_) || !body.empty()) calls_.on_request(call, body);
  calls_.on_last_request(call);
}

bool JsonOverHttp::on_data_end() {
  has_all_data_ = true;
  if (call_ == nullptr) read_on();  // The connection is closed once the queued responses have been sent.
  return is_closing_ || call_ == nullptr || (!waits_for_others(call_->method()) && reader_.is_between_requests());
}

// --- answers

void JsonOverHttp::answer_without_call() {
  const http::RequestHead& head = reader_.head();
  Page page = page_at(calls_, head.method, head.path, head.query);
  answer(page.status, std::move(page.body),
         fmt::format("Content-Type: {}\r\nX-Content-Type-Options: nosniff\r\n{}", page.type,
                     page.status == 405 ? "Allow: POST\r\n" : ""));
  on_answered();
}

void JsonOverHttp::answer(unsigned status, Bytes body, std::string_view fields) {
  Bytes head;
  http::write_head(reader_.head(), status, fields, body.size(), &head);
  write(std::move(head));
  if (reader_.head().method != "HEAD" && !body.empty()) write(std::move(body));
  has_answer_ = true;
}

void JsonOverHttp::refuse(unsigned status, std::string_view why) {
  if (call_ == nullptr || !has_answer_) {
    Bytes out;
    http::write_head({.is_last = true}, status, kText, why.size() + 1, &out);
    write(std::move(out.append(why).append("\n")));
  }
  if (call_ != nullptr) abandon(*std::exchange(call_, nullptr));
  is_closing_ = true;
  stream_.close_after_writes();
}

void JsonOverHttp::send(uint64_t, Part part) {
  is_within_message_ = part.left > 0;
  const http::RequestHead& head = reader_.head();
  const bool has_many = has_many_responses(call_->method());
  const std::string_view before = has_many ? api::kBeforeResult : "", after = has_many ? api::kAfterResult : "";
  const bool is_chunk = has_many && head.takes_chunks;
  const size_t size = before.size() + part.bytes.size() + part.left + after.size();
  Bytes out;
  out.reserve(part.bytes.size() + 128);
  if (!std::exchange(has_answer_, true)) {
    http::write_head(head, 200, kJson, has_many ? std::nullopt : std::optional(size), &out);
  }
  if (part.is_first) out.append(is_chunk ? fmt::format("{:x}\r\n", size) : "").append(before);
  out.append(part.bytes);
  if (part.left == 0) out.append(after).append(is_chunk ? "\r\n" : "");
  write(std::move(out));
}

void JsonOverHttp::finish(uint64_t, const api::Status& status) {
  if (is_within_message_) {  // HTTP can only report this by closing the connection early
    release(std::exchange(call_, nullptr));
    is_closing_ = true;
    return stream_.close_after_writes();
  }
  const bool streams = has_many_responses(call_->method());
  const Bytes error = status.ok() ? Bytes() : api::error_json(status, streams);
  if (!has_answer_) {
    answer(api::http_status(status.code), error, kJson);
  } else if (streams && reader_.head().takes_chunks) {
    Bytes out;
    if (!error.empty()) http::write_chunk(error + "\n", &out);
    write(std::move(out.append(http::kLastChunk)));
  } else if (!error.empty()) {
    write(error + "\n");
  }
  release(std::exchange(call_, nullptr));
  if (reader_.is_between_requests()) return on_answered();
  if (!reading_since_) reading_since_ = now();
}

// The request is read, too.
void JsonOverHttp::on_answered() {
  if (reader_.head().is_last || (has_all_data_ && unread_.empty())) {
    is_closing_ = true;
    return stream_.close_after_writes();
  }
  if (!unread_.empty()) calls_.cell().context().executor.post(alive_.guard([this] { read_on(); }));
}

// --- time

bool JsonOverHttp::on_tick(Instant now) {
  if (waits_for_start_ && calls_.cell().is_ready() && !is_closing_) {
    waits_for_start_ = false;
    begin_request();
    read_on();
  }
  if (call_ != nullptr && now >= deadline_) CallPtr(call_)->finish(api::deadline_exceeded_status());
  if (call_ != nullptr) end_if_late(*CallPtr(call_), now);
  if (!unread_.empty() && reader_.is_between_requests() && !reading_since_) read_on();
  if (reading_since_ && stream_.waits_for_memory()) reading_since_ = now;
  return !reading_since_ || now - *reading_since_ < settings().limits.patience;
}

void JsonOverHttp::visit_calls(const std::function<void(Call&)>& visit) {
  if (call_ != nullptr) visit(*CallPtr(call_));
}

}  // namespace conclave::frontend::etcd
