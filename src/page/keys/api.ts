// What a server answers about the etcd v3 API. Keys and values are in base64, revisions are texts, and lease IDs are
// hexadecimal. A list has up to 200 rows; `next` is the parameter `from` for the following ones.

export interface Version {
  revision: string;
  version: number; // 0: the key was deleted
  bytes: number;
  lease: string | null;
}

// GET /v1/keys?prefix=TEXT&find=TEXT&from=KEY: the readable keys that begin with one text and contain the other.
export interface Keys {
  keys: (Version & { key: string })[];
  next: string | null;
}

// GET /v1/key?key=KEY: up to 50 versions, newest first, each with up to 16 KiB of its value.
export interface KeyHistory {
  versions: (Version & { value: string })[];
  more: boolean;
  compacted: string | null;
}

export interface Lease {
  id: string;
  ttl_s: number;
  keys: number;
}

// GET /v1/leases?from=ID
export interface Leases {
  leases: Lease[];
  next: string | null;
}

// GET /v1/lease?id=ID
export interface LeaseDetails extends Lease {
  left_s: number | null; // null: the master has not answered
  names: string[]; // the readable ones among its first 200 keys
}

// GET /v1/watches?key=KEY: those of this replica whose range is readable, and includes the key if one is given.
export interface Watches {
  watches: { key: string; range_end: string; client: string | null; user: string | null; behind: boolean }[];
  more: boolean;
}
