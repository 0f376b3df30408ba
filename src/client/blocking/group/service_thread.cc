#include "client/blocking/group/service_thread.h"

#include <algorithm>
#include <pthread.h>
#include <utility>

#include "base/overloaded.h"
#include "client/blocking/group/outbox.h"

namespace conclave::group {
namespace {

constexpr size_t kLowBytes = 1 << 20;

size_t bytes_of(const Delivery& delivery) {
  const auto* delivered = std::get_if<Delivered>(&delivery);
  return sizeof(Delivery) + (delivered == nullptr ? 0 : delivered->item.content.size());
}

}  // namespace

ServiceThread::ServiceThread(std::shared_ptr<blocking::Core> core, Service& service, Events events)
    : core_(std::move(core)), service_(service), events_(std::move(events)) {
  thread_ = std::thread([this, turn = core_->announce()] {
    pthread_setname_np(pthread_self(), "conclave-group");
    core_->enter(turn);
    run();
    core_->leave();
  });
}

ServiceThread::~ServiceThread() {
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  changed_.notify_all();
  core_->give_way([this] {
    const std::lock_guard lock(mutex_);
    return has_ended_;
  });
  thread_.join();
}

// --- the loop

void ServiceThread::load(std::deque<Blob> parts, uint64_t order) {
  size_t bytes = 0;
  for (const Blob& part : parts) bytes += part.size();
  add(State{.parts = std::move(parts), .order = order, .bytes = bytes}, bytes);
}

void ServiceThread::deliver(std::vector<Delivery> deliveries) {
  size_t bytes = 0;
  for (const Delivery& delivery : deliveries) bytes += bytes_of(delivery);
  add(std::move(deliveries), bytes);
}

void ServiceThread::add(Job job, size_t bytes) {
  backlog_ += bytes;
  bool wakes = false;
  {
    const std::lock_guard lock(mutex_);
    wakes = jobs_.empty();
    jobs_.push_back(std::move(job));
  }
  if (wakes) changed_.notify_one();
}

// --- the thread

void ServiceThread::run() {
  std::deque<Job> jobs;
  const auto has_news = [this] { return ends_ || !jobs_.empty(); };
  for (;;) {
    core_->give_way([&] {
      const std::lock_guard lock(mutex_);
      return has_news();
    });
    {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, has_news);
      if (ends_) {
        has_ended_ = true;
        return;
      }
      jobs.swap(jobs_);
    }
    for (Job& job : jobs) handle(job);
    jobs.clear();
  }
}

void ServiceThread::handle(Job& job) {
  std::visit(Overloaded{
                 [&](const Life& life) {
                   life_ = life;
                   position_ = 0;
                   events_.on_life(life.sent);
                 },
                 [&](State& state) {
                   position_ = state.order;
                   Source source(std::move(state.parts));
                   service_.load(source);
                   settle(state.bytes);
                   events_.on_loaded(life_.self);
                 },
                 [&](const std::vector<Delivery>& deliveries) {
                   for (const Delivery& delivery : deliveries) {
                     std::visit([this](const auto& it) { handle(it); }, delivery);
                     settle(bytes_of(delivery));
                   }
                 },
                 [&](const Left&) { events_.on_left(); },
             },
             job);
}

void ServiceThread::settle(size_t bytes) {
  const size_t before = backlog_.fetch_sub(bytes);
  if (before > kLowBytes && before - bytes <= kLowBytes) events_.on_caught_up();
}

void ServiceThread::handle(const Delivered& delivered) {
  const Item& item = delivered.item;
  const uint64_t own = delivered.sender == life_.self ? life_.sent + item.number : 0;
  const uint64_t position = is_ordered(item.order) ? ++position_ : 0;
  const BytesView content = item.content.view();
  if (!content.empty() && content.front() == static_cast<char>(Kind::message)) {
    service_.deliver({.sender = view_.members[item.sender].who,
                      .content = content.substr(1),
                      .order = item.order,
                      .position = position,
                      .own = own});
  }
  if (own != 0) events_.on_own(own);
}

void ServiceThread::handle(const View& view) {
  view_ = view;
  position_ = std::max(position_, view.order);
  Service::View told{.number = view.number, .members = {}, .self = life_.self};
  for (const Listed& listed : view.members) told.members.push_back(listed.who);
  service_.on_view(told);
  if (view.place(life_.self)) events_.on_member();
}

void ServiceThread::handle(const Save& save) {
  Sink sink;
  service_.save(sink);
  events_.on_saved(save.newcomer, sink.take());
}

}  // namespace conclave::group
