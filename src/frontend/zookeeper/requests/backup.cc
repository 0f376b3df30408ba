#include "frontend/zookeeper/requests/backup.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "frontend/zookeeper/requests/record.h"
#include "wire/zookeeper/replies.h"
#include "wire/zookeeper/requests.h"

namespace conclave::frontend::zookeeper {
namespace {

using wire::ErrorCode;

Bytes body_of(int64_t size, BytesView part) {
  Bytes out;
  out.reserve(sizeof(int64_t) + sizeof(int32_t) + part.size());
  wire::Writer(&out).put(wire::BackupResponse{.size = size, .part = part});
  return out;
}

}  // namespace

void Backup::answer(const state::Identities& who, BytesView body,
                    std::move_only_function<void(ErrorCode, Bytes)> done) {
  const bool may = std::ranges::find(who, "super", &state::Identity::scheme) != who.end();
  wire::Reader in(body);
  const auto request = in.get<wire::BackupRequest>();
  if (!may || request.offset == wire::kBackupBegins) {
    record(log_, audit::Operation::backup, {SessionId(), who}, may ? ErrorCode::ok : ErrorCode::no_auth);
  }
  if (!may) return done(ErrorCode::no_auth, {});
  if (!in.done()) return done(ErrorCode::marshalling_error, {});
  if (request.offset == wire::kBackupBegins) begin();
  if (refused_ != ErrorCode::ok) return done(refused_, {});
  if (copy_ == nullptr || request.offset == wire::kBackupBegins) {
    return done(ErrorCode::ok, body_of(wire::kBackupSizeUnknown, {}));
  }
  const auto size = static_cast<int64_t>(copy_->size());
  if (request.offset < 0 || request.offset >= size || request.size <= 0) return done(ErrorCode::bad_arguments, {});
  if (std::exchange(reading_, true)) return done(ErrorCode::throttled_op, {});
  copy_->read(static_cast<uint64_t>(request.offset),
              static_cast<size_t>(std::min<int64_t>(request.size, kPartBytesMax)),
              alive_.guard([this, number = number_, size, offset = request.offset,
                            done = std::move(done)](const Result<Bytes>& part) mutable {
                reading_ = false;
                if (!part) {
                  log::warning("zookeeper", "cannot read a backup for a client", {{"reason", part.error().message}});
                  return done(ErrorCode::system_error, {});
                }
                const bool is_last = offset + static_cast<int64_t>(part->size()) >= size;
                if (is_last && number == number_) {
                  copy_.reset();
                  refused_ = ErrorCode::bad_arguments;
                }
                done(ErrorCode::ok, body_of(size, *part));
              }));
}

void Backup::begin() {
  copy_.reset();
  refused_ = ErrorCode::ok;
  replica_.copy_state(alive_.guard([this, number = ++number_](Result<std::unique_ptr<replica::StateCopy>> copy) {
    if (number != number_) return;
    if (copy) {
      copy_ = std::move(*copy);
      log::info("zookeeper", "a super user is downloading a backup", {{"bytes", copy_->size()}});
      return;
    }
    refused_ = copy.error().kind == ErrorKind::limit ? ErrorCode::throttled_op : ErrorCode::system_error;
    log::warning("zookeeper", "cannot create a backup for a client", {{"reason", copy.error().message}});
  }));
}

}  // namespace conclave::frontend::zookeeper
