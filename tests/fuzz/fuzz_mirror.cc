// What a mirror reads: its record, as bytes; and what a hostile source answers and reports to a reader that follows it.
// A record survives being written. The reader keeps only nodes of its subtree, and whatever it has can be compared and
// planned.
#include "client/subtree/reader.h"
#include "client/zookeeper/testing/network.h"
#include "input.h"
#include "services/mirror/core/brake.h"
#include "services/mirror/core/plan.h"
#include "state/tree/path.h"
#include "wire/zookeeper/follow.h"
#include "wire/zookeeper/replies.h"

namespace conclave::fuzz {
namespace {

namespace wz = wire::zookeeper;

void read_record(BytesView text) {
  const auto record = mirror::parse_record("conclave mirror 1\n" + Bytes(text));
  if (!record) return;
  const std::string written = to_text(*record);
  const auto again = mirror::parse_record(written);
  require(
      again && again->origins == record->origins && again->zxid == record->zxid && again->trouble == record->trouble,
      "a record survives being written");
}

class Source {
 public:
  explicit Source(Input& in) : in_(in) {
    client_.start([](client::SessionState) {});
    loop_.run();
    connection_ = network_.accept();
    loop_.run();
    send_with([](wz::Writer* out) {
      encode(wz::ConnectResponse{.timeout_ms = 9000, .session = SessionId(7), .password = "0123456789abcdef"}, out);
    });
    reader_.start({.subtrees = {options_.path}, .follow = subtree::Follow::by_opcode});
    reply(wz::FollowResponse{.cell = 1});
  }

  void step() {
    switch (in_.below(6)) {
      case 0:
        return reply(wz::GetDataResponse{.data = in_.bytes(), .stat = stat()});
      case 1:
        return reply(wz::GetAclResponse{.acl = acl(), .stat = stat()});
      case 2:
        return reply(wz::GetChildren2Response{.children = {in_.flag() ? "a" : in_.bytes()}, .stat = stat()});
      case 3:
        return send(wz::kXidChanges, in_.bytes());
      default:
        return send(wz::kXidChanges, wz::ChangesEvent{.nodes = {node(), node()}});
    }
  }

 private:
  template <class Write>
  void send_with(Write write) {
    Bytes out;
    FrameWriter frame(&out);
    wz::Writer writer(&out);
    write(&writer);
    frame.finish();
    if (connection_->handler != nullptr) connection_->handler->on_data(out);
    loop_.run();
  }
  template <class Body>
  void send(int32_t xid, const Body& body) {
    send_with([&](wz::Writer* out) {
      out->put(wz::ReplyHeader{.xid = xid, .zxid = Zxid(++zxid_)});
      out->put(body);
    });
  }
  template <class Body>
  void reply(const Body& body) {
    send(++xid_, body);
  }

  wz::Stat stat() {
    return {.czxid = Zxid(in_.byte()),
            .mzxid = Zxid(in_.byte()),
            .ephemeral_owner = in_.below(8) == 7,
            .num_children = in_.flag()};
  }
  std::vector<wz::Acl> acl() {
    return {{.permissions = in_.byte() ^ 31, .id = {in_.flag() ? "ip" : "world", "anyone"}}};
  }
  wz::ChangedNode node() {
    static constexpr std::array<BytesView, 4> kPaths = {"/g", "/g/a", "/g/a/b", "/g/c"};
    const BytesView path = in_.below(8) == 7 ? in_.bytes() : kPaths.at(in_.below(kPaths.size()));
    return {
        .path = path, .state = in_.flag() ? wz::ErrorCode::no_node : wz::ErrorCode::ok, .acl = acl(), .stat = stat()};
  }

  void on_state() {
    if (reader_.failure()) return;
    for (const auto& [path, node] : reader_.nodes()) {
      require(state::valid_path(path) && state::within(path, options_.path), "only nodes of the subtree are kept");
    }
    const client::Acl writers = {{.scheme = "digest", .id = "mirror:hash"}};
    mirror::Copier copier{options_, writers, 200};
    Budget budget = Budget::unlimited();
    mirror::Scan scan(copier, reader_.nodes(), target_);
    scan.run(budget);
    Result<mirror::Changes>& changes = scan.result();
    if (!changes) return;
    const mirror::Record record{.origins = {{.path = options_.path}}, .zxid = Zxid(100)};
    mirror::Brake brake({options_, reader_.nodes(), target_, record, record, *changes});
    brake.run(budget);
    brake.reason_to_hold();
    for (mirror::Plan plan(*std::move(changes), 200, &target_); !plan.has_ended();) plan.next(budget);
    for (const auto& [path, node] : target_)
      require(state::within(path, options_.into), "nothing is written beside the copy");
  }

  Input& in_;
  const mirror::Options options_{.target = {.auth = {"digest:own:secret"}}, .path = "/g", .into = "/copy"};
  env::FakeClock clock_;
  env::FakeExecutor loop_{&clock_};
  client::DialledNetwork network_{loop_};
  client::Client client_{clock_, loop_, network_, {.servers = {{"a", 1}}}};
  subtree::Reader reader_{client_, loop_, [this] { on_state(); }};
  std::shared_ptr<env::Pipe> connection_;
  subtree::TreeNodes target_;
  int32_t xid_ = 0;
  uint64_t zxid_ = 0;
};

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  conclave::fuzz::Input in(data, size);
  if (in.below(4) == 0) {
    conclave::fuzz::read_record(in.take_rest());
    return 0;
  }
  conclave::fuzz::Source source(in);
  while (!in.empty()) source.step();
  return 0;
}
