// Forwards IP packets between machines at a limited rate, with delay and loss. links.py starts it.
//
//     delay_line TABLE (MACHINE TUN SOCKET)...
//
// TABLE, TUN and SOCKET are file descriptors. A machine routes packets into its TUN device, and they leave through its
// raw socket when they are due. TABLE is shared memory with a `struct link` for each machine.
#define _GNU_SOURCE
#include <err.h>
#include <netinet/ip.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { MACHINES = 256, BATCH = 64 };
static const int64_t SECOND = 1000000000;

// links.py has the same layout. A limit of 0 means no limit.
struct link {
  int64_t is_impaired, bits_per_s, delay_ns, queue_ns, loss_ppm, packet_bytes_max;
  int64_t sent_bytes, delivered_bytes;
};

struct packet {
  struct packet* next;
  int64_t due;
  int from, to, size;
  char data[];
};

// One direction of a link.
struct queue {
  struct packet *first, *last;
  int64_t busy_until;
};

static volatile struct link* links;
static struct queue inbound[MACHINES], outbound[MACHINES];
static int sockets[MACHINES];

static int64_t now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * SECOND + time.tv_nsec;
}

static void enqueue(int from, const struct ip* header, int size) {
  const int to = ntohl(header->ip_dst.s_addr) % MACHINES;
  const int is_inbound = links[to].is_impaired;
  const struct link link = links[is_inbound ? to : from];
  struct queue* queue = is_inbound ? &inbound[to] : &outbound[from];
  const int64_t arrival = now(), start = queue->busy_until > arrival ? queue->busy_until : arrival;

  links[to].sent_bytes += size;
  if (link.packet_bytes_max && size > link.packet_bytes_max) return;
  if (drand48() * 1e6 < link.loss_ppm || start - arrival > link.queue_ns) return;
  queue->busy_until = start + (link.bits_per_s ? size * 8 * SECOND / link.bits_per_s : 0);

  struct packet* packet = malloc(sizeof *packet + size);
  if (!packet) err(1, "malloc");
  *packet = (struct packet){.due = queue->busy_until + link.delay_ns, .from = from, .to = to, .size = size};
  memcpy(packet->data, header, size);
  *(queue->first ? &queue->last->next : &queue->first) = packet;
  queue->last = packet;
}

// Sends the packets that are due. Returns the time of the next packet, or `wake` if that is earlier.
static int64_t deliver(struct queue* queue, int64_t time, int64_t wake) {
  for (struct packet* packet; (packet = queue->first);) {
    if (packet->due > time) return packet->due < wake ? packet->due : wake;
    const struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr = ((struct ip*)packet->data)->ip_dst};
    links[packet->to].delivered_bytes += packet->size;
    // An error is one more lost packet.
    sendto(sockets[packet->from], packet->data, packet->size, MSG_DONTWAIT, (const struct sockaddr*)&to, sizeof to);
    queue->first = packet->next;
    free(packet);
  }
  return wake;
}

int main(int argc, char** argv) {
  const int count = (argc - 2) / 3;
  if (count < 1 || count > MACHINES) errx(2, "usage: delay_line TABLE (MACHINE TUN SOCKET)...");
  links = mmap(NULL, MACHINES * sizeof *links, PROT_READ | PROT_WRITE, MAP_SHARED, atoi(argv[1]), 0);
  if (links == MAP_FAILED) err(1, "mmap");
  int machines[MACHINES];
  struct pollfd devices[MACHINES];
  for (int i = 0; i < count; i++) {
    machines[i] = atoi(argv[2 + 3 * i]);
    devices[i] = (struct pollfd){.fd = atoi(argv[3 + 3 * i]), .events = POLLIN};
    sockets[machines[i]] = atoi(argv[4 + 3 * i]);
  }
  srand48(now());

  for (;;) {
    const int64_t time = now();
    int64_t wake = time + SECOND - 1;
    for (int i = 0; i < count; i++) {
      wake = deliver(&inbound[machines[i]], time, wake);
      wake = deliver(&outbound[machines[i]], time, wake);
    }
    if (ppoll(devices, count, &(struct timespec){.tv_nsec = wake - time}, NULL) < 0) err(1, "ppoll");
    for (int i = 0; i < count; i++) {
      static union {
        struct ip header;
        char bytes[IP_MAXPACKET];
      } buffer;
      for (int n = 0, size; devices[i].revents && n < BATCH; n++) {
        if ((size = read(devices[i].fd, &buffer, sizeof buffer)) <= 0) break;
        if (buffer.header.ip_v == IPVERSION) enqueue(machines[i], &buffer.header, size);
      }
    }
  }
}
