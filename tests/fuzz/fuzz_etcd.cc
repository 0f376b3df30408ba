// What comes to the port of the etcd v3 API, in pieces: HTTP with JSON, relayed calls with protobuf, bytes; while keys
// change, clients stop reading, and the cell comes and goes. What is read as a message survives being written; a
// bystander is served; when all have gone nothing is left.
#include <array>
#include <fmt/format.h>

#include "frontend/etcd/testing/world.h"
#include "input.h"
#include "state/keys/testing/master.h"

namespace conclave::fuzz {
namespace {

using namespace frontend::etcd::testing;
using api::Format;

template <class Message>
void survives(Format format, BytesView bytes) {
  const auto message = api::decode<Message>(format, bytes);
  if (!message) return;
  const Bytes written = api::encode(format, *message);
  const auto again = api::decode<Message>(format, written);
  require(again && api::encode(Format::protobuf, *again) == api::encode(Format::protobuf, *message),
          "what is read survives being written");
}

struct Asked {
  api::Method method;
  Bytes request;
};

Asked draw_call(Input& in, Format format, int64_t revision) {
  const size_t kind = in.below(4);
  if (kind == 0) {
    const auto request = keys::testing::Draw(in).request(revision);
    if (const auto* txn = std::get_if<keys::TxnRequest>(&request)) return {api::Method::txn, api::encode(format, *txn)};
  } else if (kind == 1) {
    const api::WatchCreate create{
        "a",      Bytes(in.below(2), 'z'), static_cast<int64_t>(in.number()), in.flag(), {}, in.flag(), in.byte() % 3,
        in.flag()};
    const std::array<api::WatchRequest, 3> requests{
        {{create}, {api::WatchCancel{in.byte() % 3}}, {api::WatchProgress{}}}};
    return {api::Method::watch, api::encode(format, requests.at(in.below(3)))};
  }
  const BytesView bytes = in.bytes();
  survives<keys::TxnRequest>(format, bytes);
  survives<api::WatchRequest>(format, bytes);
  return {static_cast<api::Method>(in.below(std::to_underlying(api::Method::resign) + 1)), Bytes(bytes)};
}

Bytes over_http(Input& in, int64_t revision) {
  const auto [method, body] = draw_call(in, Format::json, revision);
  const std::string head = fmt::format("POST {} HTTP/1.{}\r\n", json_path(method), in.below(8) == 0 ? 0 : 1);
  if (in.flag()) return fmt::format("{}Content-Length: {}\r\n\r\n{}", head, body.size(), body);
  return fmt::format("{}Transfer-Encoding: chunked\r\n\r\n{:x}\r\n{}\r\n{}", head, body.size(), body,
                     in.flag() ? "0\r\n\r\n" : "");
}

Bytes relayed(Input& in, int64_t revision) {
  using Kind = api::RelayFrame::Kind;
  const auto [method, message] = draw_call(in, Format::protobuf, revision);
  const uint64_t call = in.below(8);
  Bytes bytes;
  if (in.flag())
    api::write_frame(
        {.kind = Kind::begin, .call = call, .bytes = grpc_path(method), .token = in.flag() ? in.bytes() : ""}, &bytes);
  api::write_frame(
      {.kind = in.flag() ? Kind::message : static_cast<Kind>(2 + in.below(5)), .call = call, .bytes = message}, &bytes);
  return bytes;
}

void play(Input& in, World& world) {
  std::array<std::shared_ptr<env::Pipe>, 3> pipes;  // the last one is a relay's
  const auto hang_up = [](const std::shared_ptr<env::Pipe>& pipe) {
    if (pipe != nullptr && pipe->handler != nullptr) pipe->handler->on_closed({});
  };
  while (!in.empty()) {
    const size_t place = in.below(pipes.size()), step = in.below(12);
    const int64_t revision = world.replica.state().keyspace().revision();
    auto& pipe = pipes.at(place);
    if (pipe == nullptr || pipe->closed) {
      hang_up(pipe);
      pipe = world.network.connect({"127.0.0.1", 999});
      if (place == 2) world.feed(*pipe, api::kRelayPreface);
    }
    if (step < 7) {
      const Bytes bytes = step == 0 ? Bytes(in.bytes()) : place == 2 ? relayed(in, revision) : over_http(in, revision);
      const size_t cut = in.below(bytes.size() + 1);
      for (const BytesView piece : {BytesView(bytes).substr(0, cut), BytesView(bytes).substr(cut)})
        world.feed(*pipe, piece);
    } else if (step == 7) {
      world.elsewhere(keys::testing::Draw(in).request(revision));
    } else if (step == 8) {
      pipe->unsent = in.flag() ? 2 << 20 : 0;
    } else if (step == 9) {
      if (in.flag() || !pipe->handler->on_data_end()) hang_up(pipe);
    } else if (step == 10) {
      world.replica.hold = in.flag();
      world.replica.set_serving(in.flag());
    } else {
      world.executor.advance(Duration::seconds(in.byte() % 9));
    }
  }
  for (const auto& pipe : pipes) hang_up(pipe);
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  using namespace conclave::fuzz;
  Input in(data, size);
  World world;
  Client bystander(world);
  play(in, world);
  world.replica.hold = false;
  world.replica.set_serving(true);
  world.replica.let_go();
  world.executor.advance(Duration::seconds(1));
  require(bystander.status(bystander.call(api::Method::status, api::Empty{})).empty(), "a bystander is served");
  const auto figures = world.server->figures();
  require(figures.connections == 1 && figures.watches == 0 && figures.under_way == 0, "nothing is left");
  return 0;
}
