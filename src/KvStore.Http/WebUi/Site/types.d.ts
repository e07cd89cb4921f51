// The types that the modules share. No browser loads this file.

type Bytes = Uint8Array<ArrayBuffer>;
type Tone = 'good' | 'note' | 'warn' | 'bad';
type Query = Record<string, string | number | boolean | Bytes | string[] | undefined>;

type Handler = (event: Event) => void;
type Attributes = Record<string, string | number | boolean | undefined | Handler>;
interface Sketch { tag: string; attributes: Attributes; children: (Sketch | string)[] }
type Child = Sketch | string | number | false | null | undefined | Child[];

interface View {
  title: string;
  render(cluster: Cluster): Child;
  /** Called when the URL changes to this view. */
  enter?(cluster: Cluster, address: URLSearchParams): void;
  /** Called each second while the view is shown. */
  refresh?(cluster: Cluster): unknown;
}

// The node's responses. See ClusterView.cs, ReportProtocol.cs and the HTTP API.

interface NodeReport {
  start: number;
  milliseconds: number;
  epoch: string;
  staged: number;
  requests: { failed: number; times: number[] };
  disk: { keys: number; bytes: number; free: number; total: number; isFull: boolean; damaged: number; incomplete: number };
  healing: { hints: { node: string; count: number }[]; delivered: number; compared: number; repaired: number };
  /** The images of the running ring change. `rate` is in bytes per second. */
  received: { bytes: number; rate: number };
  process: { cpuMilliseconds: number; processors: number; memoryBytes: number };
  unreachable: string[];
  heartbeats: { node: string; count: number; suspicion: number }[];
}
interface RingMember { id: string; address: string; rack: string; status: 'joining' | 'valid' | 'leaving' | 'removing' }
/** Nodes in `owners` and `moves` are indexes into `members`. */
interface Ring {
  cluster: string;
  epoch: string;
  replicas: number;
  changing: boolean;
  quorum: { n: number; r: number; w: number };
  members: RingMember[];
  buckets: { name: string; strong: boolean; spare: number }[];
  databases: string[];
  owners: number[][];
  moves: { partition: number; begun: boolean; from: number[]; to: number[] }[];
  moved: number;
}
/** `slow` is the reason that the node is slow, or empty. */
interface Contact { reachable: boolean; silent: boolean; slow: string; http: string; report: NodeReport | null }
interface PlayNode { id: string; number: number; process: 'running' | 'frozen' | 'stopped'; apart: boolean; stalls: boolean; slowDisk: boolean }
/** The emulated network of kv up --sites. */
interface PlayNetwork { sites: string[]; cutOff: string[]; jitterMs: number; paths: { name: string; ms: number }[] }
/** The first site is preferred. `roundTrip` is in microseconds, and 0 if unknown. */
interface Sites { ordered: { name: string; harmless: boolean; ifLost: string; roundTrip: number }[]; warnings: string[] }
interface Account { name: string; role: 'read' | 'write' | 'admin'; mayReadSlowLog: boolean }
interface Safety { level: string; summary: string; problems: { kind: string; node: string; what: string; remedy: string }[] }
interface Backup {
  name: string; from: number | null; through: number | null; ageSeconds: number; stalled: boolean; lost: boolean; summary: string; remedy: string;
}
/** The figures of `nodes` nodes together: requests per second, latencies in microseconds, CPU from 0 to 1, and memory in bytes. */
interface Load {
  nodes: number; rate: number; failed: number; median: number; slow: number; cpu: number; highestCpu: number; memory: number; highestMemory: number;
}
interface Point extends Load { at: number }
/** `node` is null if the event concerns the whole ring, or the node that serves the UI. */
interface ClusterEvent {
  at: number;
  kind: 'started' | 'entered' | 'left' | 'unreachable' | 'reachable' | 'slow' | 'recovered' | 'changing' | 'changed';
  node: string | null;
  reason: string;
}
/** What has changed since the cursor of the request. See ClusterHistory.cs. */
interface HistoryUpdate { cursor: string; isWhole: boolean; points: Point[]; events: ClusterEvent[] }
interface Snapshot {
  self: string;
  remainingSeconds?: number | null;
  version: string;
  /** The node's clock, in milliseconds since 1970. All times of the history are by this clock. */
  now: number;
  history: HistoryUpdate;
  account: Account;
  ring: Ring | null;
  nodes: Contact[];
  safety: Safety;
  backups: Backup[];
  sites?: Sites | null;
  network?: PlayNetwork | null;
  playground: PlayNode[] | null;
}

interface Version {
  dot: string;
  deleted: boolean;
  bytes: number;
  hash?: string;
  value?: string | null;
  type?: string | null;
  cells?: number | null;
  added?: string | null;
  written?: string | null;
  expires?: string | null;
  ballot?: string | null;
  slot?: number | null;
}
interface Copy { node_id: string; role: string; answer: string; clock: string; versions: Version[] }
interface Copies { partition: number; copies: Copy[] }
interface Staged { staged: string[]; newcomers: { node_id: string; address: string; replaces: string }[] }
interface Plan {
  changes: string[]; at_risk: boolean; warnings: string[]; moves: { from: string[]; to: string[] }[];
  sites?: { name: string; if_lost: { summary: string } }[] | null; site_warnings?: string[] | null;
}
interface Bucket {
  name: string; policy: string; n: number; r: number; w: number; ttl_seconds: number | null;
  max_bytes: number | null; when_full: string | null; split_brain_protection: boolean;
  keys: number | null; bytes: number | null; events: number | null; snapshots: number | null;
}
interface KeyElement { AttributeName: string; KeyType: string }
interface IndexDescription {
  IndexName: string;
  /** Only a global index has a status. */
  IndexStatus?: string;
  KeySchema: KeyElement[];
  Projection: { ProjectionType: string };
  ItemCount: number;
  IndexSizeBytes: number;
}
interface TableDescription {
  TableName: string;
  TableStatus: string;
  KeySchema: KeyElement[];
  AttributeDefinitions: { AttributeName: string; AttributeType: string }[];
  ItemCount: number;
  TableSizeBytes: number;
  LocalSecondaryIndexes?: IndexDescription[];
  GlobalSecondaryIndexes?: IndexDescription[];
  TimeToLiveSpecification?: { AttributeName: string };
}
/** Each attribute has one member, whose name is its type. */
type TableItem = Record<string, Record<string, unknown>>;

// The model that the web UI derives from the responses.

type NodeState = 'up' | 'not answering' | 'unreachable' | 'stopped' | 'frozen' | 'split off' | 'cut off';
interface Member extends RingMember, Contact {
  place: number;
  label: string;
  name: string;
  colour: string;
  state: NodeState;
  /** The number of partitions that the node has a replica of. */
  share: number;
  /** The number of hints that other nodes hold for the node. */
  owed: number;
  play?: PlayNode;
}
interface Cluster extends Omit<Snapshot, 'self' | 'account' | 'ring' | 'nodes'> { self: Member; ring: Ring; members: Member[] }
interface Problem { tone: Tone; what: string; advice: string }
interface KeyName { bucket: string; hex: string }
