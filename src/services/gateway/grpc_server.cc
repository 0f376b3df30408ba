#include "services/gateway/grpc_server.h"

#include <chrono>
#include <fmt/format.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/health_check_service_interface.h>
#include <utility>

#include "services/gateway/bidi_stream.h"
#include "services/gateway/core/lock_service.grpc.pb.h"
#include "services/gateway/file_credentials.h"

namespace conclave::cli {
namespace {

namespace api = conclave::v1;
using gateway::Answer;
using gateway::CallRef;
using gateway::ClientStream;
using gateway::Failure;
using gateway::Gateway;

// A message of a process group, which has less than 1 MiB.
constexpr int kRequestBytesMax = (1 << 20) + (64 << 10);
// A reply that lists a directory may be long.
constexpr int kReplyBytesMax = -1;
// Of one stream: a client that does not read is cut off.
constexpr size_t kUnsentMessagesMax = 4096;
constexpr size_t kUnsentBytesMax = size_t{256} << 20;  // of a member of a process group, behind its state
// A connection whose other end is gone without a word is noticed; clients may look, too.
constexpr int kPingMs = 20'000;
constexpr int kClientPingMs = 1'000;
constexpr int kStreamsMax = 100'000;  // calls and streams of one connection: beyond it gRPC's clients wait in silence

struct Around {
  env::Executor& loop;
  Gateway& gateway;
};

template <class Request, class Reply>
class UnaryCall final : public grpc::ServerUnaryReactor {
 public:
  UnaryCall(const Around& around, grpc::CallbackServerContext* context, const Request* request, Reply* reply)
      : around_(around), context_(context), request_(request), reply_(reply) {
    around_.loop.post([this] {
      const CallRef call = around_.gateway.call(*request_, [this](const Answer& answer) { answered(answer); });
      if (!finished_) call_ = call;
    });
  }

 private:
  void OnCancel() override {
    around_.loop.post([this] {
      if (finished_) return;
      around_.gateway.abandon(call_);
      finished_ = true;
      Finish(grpc::Status::CANCELLED);
    });
  }
  void OnDone() override {
    around_.loop.post([this] { delete this; });
  }
  void answered(const Answer& answer) {
    finished_ = true;
    if (!answer) {
      name_code(*context_, answer.error().code);
      return Finish(status_of(answer.error()));
    }
    reply_->CopyFrom(**answer);
    Finish(grpc::Status::OK);
  }

  const Around around_;
  grpc::CallbackServerContext* const context_;
  const Request* const request_;
  Reply* const reply_;
  CallRef call_;
  bool finished_ = false;
};

class SessionStream final : public BidiStream<api::SessionRequest, api::SessionReply>, public ClientStream {
 public:
  SessionStream(const Around& around, grpc::CallbackServerContext* context)
      : BidiStream(around.loop, context), gateway_(around.gateway) {
    read_next();
  }

  void send(api::SessionReply reply) override { add(std::move(reply), kUnsentMessagesMax); }
  void close(const Failure* why) override { end(why); }

 private:
  void on_request(const api::SessionRequest& request) override {
    gateway_.on_request(*this, request);
    read_next();
  }
  void on_lost() override {
    if (!closed) gateway_.on_stream_lost(*this);
  }

  Gateway& gateway_;
};

class GroupMemberStream final : public BidiStream<api::GroupRequest, api::GroupReply>, public gateway::GroupStream {
 public:
  GroupMemberStream(const Around& around, grpc::CallbackServerContext* context)
      : BidiStream(around.loop, context), gateway_(around.gateway) {
    read_next();
  }

  void send(api::GroupReply reply) override {
    const bool is_state = reply.has_load();
    add(std::move(reply), kNoLimit);
    if (is_state) {
      unsent_bytes_max_ = waiting_bytes() + kUnsentBytesMax;
    } else if (waiting_bytes() > unsent_bytes_max_) {
      cut_off();
    }
  }
  size_t unsent_bytes() const override { return waiting_bytes(); }
  void read_on() override { read_next(); }
  void close(const Failure* why) override { end(why); }

 private:
  static constexpr size_t kNoLimit = 0;

  void on_request(const api::GroupRequest& request) override { gateway_.on_group_request(*this, request); }
  void on_lost() override {}
  void on_done() override { gateway_.on_group_done(*this); }

  Gateway& gateway_;
  size_t unsent_bytes_max_ = kUnsentBytesMax;
};

using Base = api::LockService::CallbackService;
using Context = grpc::CallbackServerContext;

// NOLINTBEGIN(bugprone-macro-parentheses): names of types
#define CONCLAVE_UNARY(method, ReplyType)                                                                              \
  grpc::ServerUnaryReactor* method(Context* context, const api::method##Request* request, ReplyType* reply) override { \
    return new UnaryCall<api::method##Request, ReplyType>(around_, context, request, reply);                           \
  }
// NOLINTEND(bugprone-macro-parentheses)

class Service final : public Base {
 public:
  explicit Service(const Around& around) : around_(around) {}

  grpc::ServerBidiReactor<api::SessionRequest, api::SessionReply>* Session(Context* context) override {
    return new SessionStream(around_, context);
  }
  grpc::ServerBidiReactor<api::GroupRequest, api::GroupReply>* Group(Context* context) override {
    return new GroupMemberStream(around_, context);
  }
  CONCLAVE_UNARY(Open, api::OpenReply)
  CONCLAVE_UNARY(Close, api::CloseReply)
  CONCLAVE_UNARY(Poison, api::PoisonReply)
  CONCLAVE_UNARY(GetContents, api::GetContentsReply)
  CONCLAVE_UNARY(GetStat, api::GetStatReply)
  CONCLAVE_UNARY(ReadDirectory, api::ReadDirectoryReply)
  CONCLAVE_UNARY(SetContents, api::SetContentsReply)
  CONCLAVE_UNARY(SetAcl, api::SetAclReply)
  CONCLAVE_UNARY(Delete, api::DeleteReply)
  CONCLAVE_UNARY(Acquire, api::AcquireReply)
  CONCLAVE_UNARY(TryAcquire, api::AcquireReply)
  CONCLAVE_UNARY(Release, api::ReleaseReply)
  CONCLAVE_UNARY(GetSequencer, api::GetSequencerReply)
  CONCLAVE_UNARY(SetSequencer, api::SetSequencerReply)
  CONCLAVE_UNARY(CheckSequencer, api::CheckSequencerReply)
  CONCLAVE_UNARY(Cancel, api::CancelReply)

 private:
  const Around around_;
};

#undef CONCLAVE_UNARY

}  // namespace

struct GrpcServer::Parts {
  explicit Parts(const Around& around) : service(around) {}
  std::shared_ptr<FileCredentials> files;  // null: connections are not encrypted
  Service service;
  std::unique_ptr<grpc::Server> server;
  int port = 0;
};

GrpcServer::GrpcServer(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
GrpcServer::~GrpcServer() = default;

Result<std::unique_ptr<GrpcServer>> GrpcServer::start(const Listening& listening, env::Executor& loop,
                                                      Gateway& gateway) {
  auto parts = std::make_unique<Parts>(Around{.loop = loop, .gateway = gateway});
  if (!listening.certificate.empty()) {
    auto files = FileCredentials::open(listening);
    if (!files) return std::unexpected(files.error());
    parts->files = *std::move(files);
  }
  const std::shared_ptr<grpc::ServerCredentials> with =
      parts->files == nullptr ? grpc::InsecureServerCredentials() : parts->files;
  grpc::EnableDefaultHealthCheckService(true);
  grpc::ServerBuilder builder;
  builder.AddListeningPort(env::to_string(listening.address), with, &parts->port);
  builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);  // two gateways must not share a port unnoticed
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kPingMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kPingMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, kClientPingMs);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kStreamsMax);
  builder.SetMaxReceiveMessageSize(kRequestBytesMax);
  builder.SetMaxSendMessageSize(kReplyBytesMax);
  builder.RegisterService(&parts->service);
  parts->server = builder.BuildAndStart();
  if (parts->server == nullptr || parts->port == 0) {
    const std::string fault = parts->files == nullptr ? "" : parts->files->fault();
    return fail(ErrorKind::io, fmt::format("cannot listen on {}{}{}", env::to_string(listening.address),
                                           fault.empty() ? "" : ": ", fault));
  }
  return std::unique_ptr<GrpcServer>(new GrpcServer(std::move(parts)));
}

uint16_t GrpcServer::port() const {
  return static_cast<uint16_t>(parts_->port);
}

void GrpcServer::shut_down(Duration patience) {
  parts_->server->Shutdown(std::chrono::system_clock::now() + std::chrono::microseconds(patience.us));
}

}  // namespace conclave::cli
