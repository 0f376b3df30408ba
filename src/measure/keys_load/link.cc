#include "measure/keys_load/link.h"

#include <cstdlib>
#include <fmt/format.h>
#include <unordered_map>
#include <utility>

#include "base/codec/text.h"
#include "wire/http/message.h"
#include "wire/http2/grpc_client.h"

namespace conclave::measure::keys_load {
namespace {

class StreamLink : public Link, protected env::StreamHandler {
 protected:
  explicit StreamLink(std::unique_ptr<env::Stream> stream) : stream_(std::move(stream)) { stream_->set_handler(this); }
  void on_closed(const Error& reason) override {
    give_up(fmt::format("the connection to {}: {}", to_string(stream_->peer()), reason.message));
  }

  const std::unique_ptr<env::Stream> stream_;
};

class GrpcLink final : public StreamLink {
 public:
  GrpcLink(env::Executor& executor, std::unique_ptr<env::Stream> stream)
      : StreamLink(std::move(stream)), executor_(executor) {
    client_.on_message = [this](int32_t id, BytesView message) {
      Call& call = calls_.at(id);
      if (call.is_watch) return call.on_answer(message);
      call.answer = message;
    };
    client_.on_end = [this](int32_t id, const http2::GrpcClient::Ending& ending) {
      const Call call = std::move(calls_.extract(id).mapped());
      if (ending.code != 0 && call.on_failure) return call.on_failure(ending.text);
      if (ending.code != 0 || call.is_watch) {
        give_up(fmt::format("a call ended with status {}: {}", ending.code.value_or(-1), ending.text));
      }
      call.on_answer(call.answer);
    };
    send();  // the preface, without which servers close an unused connection
  }

  void call(api::Method method, BytesView request, OnAnswer on_answer, OnFailure on_failure) override {
    const bool is_watch = method == api::Method::watch;
    const int32_t id = client_.begin(grpc_path(method));
    client_.send(id, request);
    if (!is_watch) client_.end(id);
    calls_[id] = {
        .on_answer = std::move(on_answer), .on_failure = std::move(on_failure), .is_watch = is_watch, .answer = {}};
    if (!std::exchange(will_send_, true)) executor_.post([this] { send(); });
  }

 private:
  struct Call {
    OnAnswer on_answer;
    OnFailure on_failure;
    bool is_watch = false;
    Bytes answer;
  };

  void on_data(BytesView bytes) override {
    will_send_ = true;
    if (!client_.feed(bytes)) give_up("the server has broken HTTP/2");
    send();
  }
  void send() {
    will_send_ = false;
    stream_->write(client_.take());
  }

  env::Executor& executor_;
  http2::GrpcClient client_;
  std::unordered_map<int32_t, Call> calls_;
  bool will_send_ = false;
};

class JsonLink final : public StreamLink {
 public:
  explicit JsonLink(std::unique_ptr<env::Stream> stream) : StreamLink(std::move(stream)) {}

  void call(api::Method method, BytesView request, OnAnswer on_answer, OnFailure /*on_failure*/) override {
    is_watch_ = method == api::Method::watch;
    on_answer_ = std::move(on_answer);
    stream_->write(fmt::format("POST {} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}\r\n\r\n{}", json_path(method),
                               request.size(), request));
  }

 private:
  void on_data(BytesView bytes) override {
    received_ += bytes;
    if (is_watch_) return read_chunks();
    const auto response = http::read_response(received_, /*ended=*/false);
    if (!response) give_up(response.error().message);
    if (!*response) return;
    if ((*response)->status != 200) give_up(fmt::format("status {}: {}", (*response)->status, (*response)->body));
    received_.clear();
    std::exchange(on_answer_, {})((*response)->body);
  }

  void read_chunks() {
    BytesView in = received_;
    if (!has_head_) {
      const size_t end = in.find("\r\n\r\n");
      if (end == BytesView::npos) return;
      if (!in.starts_with("HTTP/1.1 200")) give_up("a watch is refused: " + received_);
      in.remove_prefix(end + 4);
      has_head_ = true;
    }
    while (in.contains('\n')) {
      BytesView rest = in;
      const size_t size = parse_hex<size_t>(take_line(&rest)).value_or(0);
      if (size == 0) give_up("a watch has ended");
      if (rest.size() < size + 2) break;
      read_lines(rest.substr(0, size));
      in = rest.substr(size + 2);
    }
    received_.erase(0, received_.size() - in.size());
  }

  void read_lines(BytesView chunk) {
    constexpr BytesView kWrapper = R"({"result":)";
    BytesView in = lines_.append(chunk);
    while (in.contains('\n')) {
      const BytesView line = take_line(&in);
      if (!line.starts_with(kWrapper)) give_up(fmt::format("a watch got {}", line));
      on_answer_(line.substr(kWrapper.size()));
    }
    lines_.erase(0, lines_.size() - in.size());
  }

  OnAnswer on_answer_;
  Bytes received_, lines_;
  bool is_watch_ = false;
  bool has_head_ = false;
};

}  // namespace

void give_up(const std::string& why) {
  fmt::print(stderr, "conclave_keys_load: the run does not count: {}\n", why);
  std::_Exit(1);
}

std::unique_ptr<Link> make_link(api::Format format, env::Executor& executor, std::unique_ptr<env::Stream> stream) {
  if (format == api::Format::json) return std::make_unique<JsonLink>(std::move(stream));
  return std::make_unique<GrpcLink>(executor, std::move(stream));
}

}  // namespace conclave::measure::keys_load
