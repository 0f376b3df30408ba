// Immutable data and access lists, which several nodes can hold without copying them. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <initializer_list>
#include <memory>
#include <utility>

#include "client/zookeeper/types.h"

namespace conclave::subtree {

// T is a container. Copying a Shared copies a pointer.
template <class T>
class Shared {
 public:
  Shared() = default;
  Shared(std::initializer_list<typename T::value_type> items) : Shared(T(items)) {}
  template <std::convertible_to<T> From>
  Shared(From&& from) {  // NOLINT(google-explicit-constructor, bugprone-forwarding-reference-overload)
    if (T value = std::forward<From>(from); !value.empty()) value_ = std::make_shared<const T>(std::move(value));
  }

  const T& operator*() const {
    static const T empty;
    return value_ != nullptr ? *value_ : empty;
  }
  const T* operator->() const { return &**this; }
  friend bool operator==(const Shared& a, const Shared& b) { return a.value_ == b.value_ || *a == *b; }

 private:
  std::shared_ptr<const T> value_;  // null if it is empty
};

// Lets nodes with equal access lists share one. It remembers only a few, since neighbouring nodes rarely have many.
class RecentAcls {
 public:
  Shared<client::Acl> share(client::Acl acl) {
    const auto* const found = std::ranges::find_if(recent_, [&](const auto& known) { return *known == acl; });
    if (found != recent_.end()) return *found;
    return recent_.at(added_++ % recent_.size()) = Shared<client::Acl>(std::move(acl));
  }

 private:
  std::array<Shared<client::Acl>, 16> recent_;
  size_t added_ = 0;
};

}  // namespace conclave::subtree
