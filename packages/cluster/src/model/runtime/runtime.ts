// The seam to where nodes live: plain processes, containers, memory in tests. What a
// cluster does with its nodes (controller.ts) and how it is broken (faults.ts) is written against
// these interfaces alone; every implementation passes test/nodes/runtime.contract.ts.
import type { LinkName } from '@corral/trials';
import type { RequestFailures } from './request-failures.js';
import type { ClusterPlan, NodePlan, RuntimeKind } from '../plan/cluster-plan.js';

export type NodeState = 'running' | 'killed' | 'paused' | 'stopped';

/** A unit of a node, in systemd's words; `skipped` and `failed` ones carry the reason. */
export type UnitFacts = {
  readonly name: string;
  /** systemd's ActiveState (org.freedesktop.systemd1(5)), or `skipped`: it cannot run here. */
  readonly state: string;
  /**
   * What the state leaves open. `done`: an inactive oneshot did its work and was not stopped.
   * `restarting`: an activating service failed and is started again (systemd's auto-restart).
   */
  readonly detail?: 'done' | 'restarting' | undefined;
  readonly reason?: string | undefined;
  /** What its files say and what does not count. */
  readonly warnings?: readonly string[];
};

/** What a runtime knows of a node without asking its store. */
export type NodeFacts = {
  readonly state: NodeState;
  /** The store's process, or that in `pidOf`, as the node itself counts; null where it has none now. */
  readonly pid: number | null;
  readonly container: string | null;
  /** That its container was made from. */
  readonly image?: string | undefined;
  readonly root: string | null;
  /** The installed code that its store has started with, or that of its image. */
  readonly code?: string | undefined;
  readonly units: readonly UnitFacts[];
  /** What of its cloud-config could not be applied at its last start. */
  readonly warnings?: readonly string[];
};

export type InspectOptions = {
  readonly units: boolean;
  /** Nothing of what was read a moment ago. */
  readonly fresh?: boolean;
  /** The unit whose main process is meant by `pid`. */
  readonly pidOf?: string;
  /** What the node told when it came up will do, however long ago that was. */
  readonly asTold?: boolean;
};

/** How a node ended that was told to. */
export type NodeEnd = {
  /** Units that had not ended when their time was over, and were killed. */
  readonly killedUnits: readonly string[];
  /** The whole node was killed before all of it had ended. */
  readonly isKilled: boolean;
};

export const endedWell: NodeEnd = { killedUnits: [], isKilled: false };

/** Where programs of this machine connect. */
export interface ClientSide {
  /** A program has sent something. Also true where programs can reach a store unseen. */
  isUsed(): Promise<boolean>;
  /** Serves these ports of localhost. `route` gives the members' URLs, best first. Throws ClusterError E_PORT_TAKEN. */
  servePorts(ports: readonly number[], route: () => readonly string[]): Promise<void>;
}

/** One node. Every promise resolves when it is so, not when it was asked for. */
export interface NodeHandle {
  /** The name of its cluster. */
  readonly cluster: string;
  readonly plan: NodePlan;
  /** As reached from the machine that runs Corral; empty where the node has no store. */
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /** The client URLs for programs of this machine, whose connections can be broken. (plan/doors.ts) */
  readonly doorUrls: readonly string[];
  /**
   * A folder of this machine, made when it is needed. What lies there as NAME.mjs is run by the node
   * for our program NAME (etcd2, etcdctl ...) from that program's next start on; see dev/.
   */
  readonly devFolder: string;
  /**
   * Applies the cloud-config and boots; a paused node goes on instead. Resolves when the store
   * serves, or when the config starts none. Throws ClusterError E_FAILED with the end of its log.
   */
  start(): Promise<void>;
  /** Ends everything on it in order, in the time that its units have; a paused node goes on first. */
  stop(): Promise<NodeEnd>;
  /** Units whose stop goes on. Empty where the node does not tell. */
  stopping(): Promise<readonly string[]>;
  /**
   * Ends everything on it in order and boots again, with a boot id of its own; one that is down is started.
   * Its cloud-config is that of its last start. Resolves and throws as `start` does; `onEnd` is called between.
   */
  reboot(onEnd?: (end: NodeEnd) => void): Promise<void>;
  /** SIGKILL to everything on it; it stays down until started. */
  kill(): Promise<void>;
  /** SIGSTOP to everything on it. */
  pause(): Promise<void>;
  /**
   * The node, which is down, starts from this image from now on, and keeps all that it holds outside /usr.
   * Absent where a node has no image.
   */
  useImage?(image: string): Promise<void>;
  /**
   * It has booted since our programs were installed or built. Absent where the image of a node has them.
   */
  hasInstalled?(): boolean;
  /** Writes a file of the running node, whose readers see the old text or the new one. */
  replaceFile(path: string, text: string): Promise<void>;
  /**
   * Stops and starts one unit in order, however often; `kill` ends it by SIGKILL instead. Resolves when it is active again. Throws
   * ClusterError E_FAILED, with the end of the store's log, when it does not come up; when the node
   * does not run; and when it has no such unit.
   */
  restartUnit(unit: string, end?: 'stop' | 'kill'): Promise<void>;
  /**
   * Without `units` (who waits for something else asks often) units and pid may be left out, where
   * they cost something.
   */
  inspect(options?: InspectOptions): Promise<NodeFacts>;
  /** The end of a unit's log, the store's unless named; oldest line first. */
  lastLogLines(count: number, unit?: string): Promise<readonly string[]>;
}

export type LinkRule = {
  /** Bytes stall, ends are held back; all of it arrives after healing. */
  readonly cut: boolean;
  /** New connections are refused. */
  readonly refuse: boolean;
  readonly delayMs: number;
  /** A random part on top of the delay; never reorders. */
  readonly jitterMs: number;
  /** Undefined = as fast as it goes. */
  readonly bytesPerSecond: number | undefined;
  /** The part of packets that is lost, 0 to 1. */
  readonly lossRatio: number;
};

export const passRule: LinkRule = {
  cut: false,
  refuse: false,
  delayMs: 0,
  jitterMs: 0,
  bytesPerSecond: undefined,
  lossRatio: 0,
};

export type LinkProbe = 'passes' | 'silent' | 'refused';

/** The cluster's discovery service; it keeps tokens and registrations over stops. */
export interface DiscoveryHandle {
  /** Without token; undefined while it is stopped. */
  readonly url: string | undefined;
  /** As NodeHandle's; undefined where its code cannot be changed. */
  readonly devFolder?: string | undefined;
  /** Nodes may start before it answers: they find it at its place later, and ask again until then. */
  readonly mayLag: boolean;
  start(): Promise<void>;
  stop(): Promise<void>;
}

/** The nodes of one cluster and the links between them. */
export interface NodeRuntime {
  readonly kind: RuntimeKind;
  readonly discovery: DiscoveryHandle;
  readonly requests: RequestFailures;
  readonly clients?: ClientSide;
  /** What this machine does not give to any node, as far as that is known by now. */
  notes?(): readonly string[];
  /** A node that is to be added, with what only the runtime can choose for it. */
  place(node: NodePlan): Promise<NodePlan>;
  /** The handle of a planned node; nothing is started. */
  create(node: NodePlan): NodeHandle;
  /** Ends a node and removes all that is its own. */
  remove(node: NodeHandle): Promise<void>;
  /** Nodes came or went: there is a link between every two of them. */
  setPlan(plan: ClusterPlan): Promise<void>;
  setLink(link: LinkName, rule: LinkRule): Promise<void>;
  /** Resets every connection that a link belongs to. */
  resetLink(link: LinkName): Promise<void>;
  /** What a dial over a link meets now: the store at its end answers, silence, or a refusal. */
  probeLink(link: LinkName): Promise<LinkProbe>;
  /** Calls back with the name of each node that a program of its own reboots or turns off. */
  watchOrders?(onOrder: (node: string) => void): void;
  /** Takes over what a keeper that is gone has left running; nothing where nothing outlives one. */
  adopt(): Promise<void>;
  /** Nodes need not be ended before `close` removes them. */
  readonly removesRunning?: boolean;
  /**
   * Ends links and discovery; nodes are ended by then. With `remove` nothing of the cluster stays but
   * its folder.
   */
  close(remove: boolean): Promise<void>;
}

/** Something that is done to a node on purpose, without being a fault. */
export type NodeAction = 'stop' | 'start' | 'restart' | 'reboot';

/** One fault by its id, all that touch a node, or all when both are undefined. */
export type HealTarget = {
  readonly id?: number | undefined;
  readonly node?: string | undefined;
};
