#include "measure/keys_load/pods.h"

#include <array>
#include <fmt/format.h>
#include <string_view>

#include "base/codec/text.h"
#include "base/random.h"

namespace conclave::measure::keys_load {
namespace {

constexpr size_t kBytesPerContainer = 4'000;
// Larger pods have more random digits: in the workload, which sets the ratio with a dictionary, and in each version,
// which sets the ratio against the successor.
constexpr size_t digits_of_workload(size_t bytes) {
  return (bytes - 1'200) / 11;
}
constexpr size_t digits_of_version(size_t bytes) {
  return bytes < 3'200 ? 0 : (bytes - 3'200) / 32;
}
constexpr std::string_view kHex = "0123456789abcdef", kSuffix = "bcdfghjklmnpqrst";

// REQUIRES: the alphabet has 16 characters.
Bytes random_text(Random& random, std::string_view alphabet, size_t length) {
  Bytes text(length, '\0');
  uint64_t bits = 0;
  for (size_t at = 0; at < length; ++at, bits >>= 4) {
    if (at % 16 == 0) bits = random.u64();
    text[at] = alphabet[bits % 16];
  }
  return text;
}

Bytes uid(Random& random) {
  Bytes text = random_text(random, kHex, 36);
  text[8] = text[13] = text[18] = text[23] = '-';
  return text;
}

Bytes word(Random& random) {
  Bytes text;
  for (uint64_t syllables = random.between(2, 4); syllables > 0; --syllables) {
    text += {"bcdfghklmnprstvw"[random.below(16)], "aeiou"[random.below(5)]};
  }
  return text;
}

// Appends a field in the manner of protobuf: a tag, a length and the content.
void add(Bytes& to, int number, BytesView content) {
  to += static_cast<char>(number << 3 | 2);
  size_t length = content.size();
  for (; length >= 128; length >>= 7) to += static_cast<char>(length | 128);
  to += static_cast<char>(length);
  to += content;
}

template <class... Parts>
Bytes message(const Parts&... parts) {
  Bytes whole;
  int number = 0;
  (add(whole, ++number, parts), ...);
  return whole;
}

Bytes timestamp(Random& random) {
  const uint64_t bits = random.u64() | 0x80'8080;
  return {'\x08', static_cast<char>(bits), static_cast<char>(bits >> 8), static_cast<char>(bits >> 16), '\xd5', '\x06'};
}

Bytes address(Random& random) {
  const uint64_t bits = random.u64();
  return fmt::format("10.{}.{}.{}", 100 + bits % 16, 100 + (bits >> 8) % 156, 100 + (bits >> 32) % 155);
}

// The names of fields in the API of pods, in groups that occur together.
constexpr auto kFieldGroups = std::to_array<std::string_view>({
    "image imagePullPolicy name resources terminationMessagePath terminationMessagePolicy",
    "failureThreshold httpGet initialDelaySeconds periodSeconds successThreshold timeoutSeconds",
    "dnsPolicy enableServiceLinks restartPolicy schedulerName securityContext terminationGracePeriodSeconds",
    "lastProbeTime lastTransitionTime message reason status type",
    "containerStatuses hostIP hostIPs phase podIP podIPs startTime",
    "allowPrivilegeEscalation capabilities readOnlyRootFilesystem runAsGroup runAsNonRoot runAsUser",
    "mountPath mountPropagation name readOnly subPath",
    "apiVersion fieldPath fieldRef name valueFrom",
    "containerPort hostPort name protocol",
    "affinity nodeSelector priorityClassName serviceAccount serviceAccountName tolerations",
});

// Appends a setting of the workload, and the entry of the managed fields that names it.
void add_setting(Random& random, Bytes& spec, Bytes& managed) {
  const Bytes name = word(random);
  const Bytes first = word(random), second = word(random);
  switch (random.below(4)) {
    case 0:
      add(spec, 7, message(name, fmt::format("{}.svc.cluster.local:{}", first, random.below(9'000))));
      break;
    case 1:
      add(spec, 9, message(name, fmt::format("/var/lib/{}/{}", first, second)));
      break;
    case 2:
      add(spec, 4, fmt::format("--{}-{}={}", name, first, random.below(1'000)));
      break;
    default:
      add(spec, 7, message(name, message(first + "-config", second)));
  }
  managed += fmt::format(R"("k:{{\"name\":\"{}\"}}":{{".":{{}})", name);
  for (std::string_view group = kFieldGroups[random.below(kFieldGroups.size())]; !group.empty();) {
    managed += fmt::format(R"(,"f:{}":{{}})", take_until(' ', &group));
  }
  managed += "},";
}

}  // namespace

Bytes Pods::value(uint64_t object, uint64_t version) {
  Workload& workload = workloads_[object % kWorkloads];
  if (workload.name.empty()) workload = make_workload(object % kWorkloads);
  return make_pod(workload, object, version);
}

Pods::Workload Pods::make_workload(uint64_t number) const {
  Random random(~number);
  const Bytes application = word(random), hash = random_text(random, kHex, 10);
  Workload workload{.name = fmt::format("{}-{}-", application, hash), .spec = {}, .containers = {}};
  Bytes& spec = workload.spec;
  add(spec, 11, message("app.kubernetes.io/name", application, "pod-template-hash", hash));
  add(spec, 12, message("checksum/config", random_text(random, kHex, digits_of_workload(bytes_))));
  add(spec, 13, message("ReplicaSet", workload.name, uid(random), "apps/v1"));
  for (size_t count = 1 + bytes_ / kBytesPerContainer; count > 0; --count) {
    const Bytes name = word(random);
    const Bytes image = fmt::format("registry.example/{}/{}:v1.{}", application, name, random.below(40));
    add(spec, 2, message(name, image, "/dev/termination-log", "IfNotPresent", "File"));
    workload.containers.push_back(message(name, image, "sha256:" + random_text(random, kHex, 64)));
  }
  add(spec, 3, message("Always", "ClusterFirst", "default-scheduler", "PreemptLowerPriority"));
  for (const char* taint : {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"}) {
    add(spec, 6, message(taint, "Exists", "", "NoExecute"));
  }
  const size_t room = bytes_ - (make_pod(workload, 0, 0).size() - spec.size());
  Bytes managed = message("kube-controller-manager", "Update", "v1", "FieldsV1");
  while (spec.size() + managed.size() < room) add_setting(random, spec, managed);
  (spec += managed).resize(room);
  return workload;
}

Bytes Pods::make_pod(const Workload& workload, uint64_t object, uint64_t version) const {
  Random own(object), changing(own.u64() + version);
  const bool is_ready = version % 2 == 0;
  const Bytes created = timestamp(own), changed = timestamp(changing), ip = address(own), host = address(own);
  const Bytes suffix = random_text(own, kSuffix, 5), token = "kube-api-access-" + random_text(own, kSuffix, 5);
  Bytes pod;
  pod.reserve(workload.spec.size() * 5 / 4 + kBytesMin);
  pod.append("k8s", 4);
  add(pod, 1, message(workload.name + suffix, workload.name, uid(own), created));
  pod += workload.spec;
  add(pod, 1, message("kubelet", "Update", changed, "status"));
  add(pod, 2, message(token, "kube-root-ca.crt", "ca.crt", "metadata.namespace", "node-" + host));
  add(pod, 9, message(token, "/var/run/secrets/kubernetes.io/serviceaccount"));
  for (const char* type : {"Initialized", "PodScheduled"}) add(pod, 2, message(type, "True", created));
  for (const char* type : {"Ready", "ContainersReady"}) {
    add(pod, 2,
        is_ready ? message(type, "True", changed)
                 : message(type, "False", changed, "ContainersNotReady", "the readiness probe of a container fails"));
  }
  add(pod, 3, random_text(changing, kHex, digits_of_version(bytes_)));
  add(pod, 5, message("Running", host, ip, created, "Burstable", ip));
  for (const Bytes& container : workload.containers) {
    add(pod, 8,
        message(container, timestamp(changing), is_ready ? "\1" : "", "containerd://" + random_text(own, kHex, 64)));
  }
  return pod;
}

}  // namespace conclave::measure::keys_load
