// The cluster membership, stored under etcd's keys: /0/members/ID/raftAttributes and attributes,
// /0/removed_members/ID, /0/version. Each change is a separate store write, so that X-Etcd-Index
// advances as in etcd. `Members` caches a parsed copy for fast reads.
import type { MembershipChange, NodeId } from '@corral/raft';
import type { Command, NodeView, Store } from '@corral/v2-store';
import { clusterVersion } from '../../config/version.js';
import { clusterPrefix } from '../common/backend.js';
import type { Member } from '../common/backend.js';
import { formatLevel } from '../../disk/format-level.js';
import { compareIds } from '../common/ids.js';

/** The payload of a membership entry, apart from the member ID. */
type ChangeContext = {
  readonly peerUrls: readonly string[];
  /** With `sequence`, identifies the request that waits for the change. Both are 0 at bootstrap. */
  readonly session: number;
  readonly sequence: number;
};

export function encodeChangeContext(context: ChangeContext): Uint8Array {
  return Buffer.from(JSON.stringify(context));
}

export function decodeChangeContext(bytes: Uint8Array): ChangeContext {
  const parsed: unknown = JSON.parse(Buffer.from(bytes).toString('utf8'));
  const { peerUrls, session, sequence } = parsed as Partial<ChangeContext>;
  return {
    peerUrls: Array.isArray(peerUrls) ? peerUrls.map(String) : [],
    session: session ?? 0,
    sequence: sequence ?? 0,
  };
}

export const membersPath = `${clusterPrefix}/members`;
const removedPath = `${clusterPrefix}/removed_members`;
const versionPath = `${clusterPrefix}/version`;

/** The term of a new cluster's bootstrap entries. No leader is elected in this term. */
export const bootstrapTerm = 1;

/** The store path of a member's published name and client URLs. */
export function attributesPath(id: string): string {
  return `${membersPath}/${id}/attributes`;
}

/**
 * What a member publishes about the features it supports. A member that publishes nothing is
 * treated as etcd 2.3, without the v3 API.
 */
export type Capabilities = { readonly level: number; readonly version: string };

export const defaultCapabilities: Capabilities = { level: formatLevel.v2, version: clusterVersion };

type SetCommand = Command & { readonly kind: 'set' };

export function publishCommand(member: {
  readonly id: string;
  readonly name: string;
  readonly clientUrls: readonly string[];
  readonly capabilities: Capabilities;
}): SetCommand {
  const { name, clientUrls, capabilities } = member;
  // A v2-only member omits its capabilities, so that it publishes the same value as releases
  // without the v3 API.
  const extraAttributes = capabilities.level > formatLevel.v2 ? capabilities : {};
  const value = JSON.stringify({ name, clientURLs: clientUrls, ...extraAttributes });
  return setWithoutTtl(attributesPath(member.id), value);
}

/** Builds the command with which a leader sets the cluster version. */
export function clusterVersionCommand(version: string): SetCommand {
  return setWithoutTtl(versionPath, version);
}

export class Members {
  readonly #store: Store;
  #members = new Map<string, Member>();
  readonly #capabilities = new Map<string, Capabilities>();
  #removed = new Set<NodeId>();
  #version: string | undefined;
  #sorted: readonly Member[] | undefined;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Returns the members, sorted by numeric ID. */
  list(): readonly Member[] {
    this.#sorted ??= [...this.#members.values()].sort((a, b) => compareIds(a.id, b.id));
    return this.#sorted;
  }

  get(id: string): Member | undefined {
    return this.#members.get(id);
  }

  get removed(): ReadonlySet<NodeId> {
    return this.#removed;
  }

  get clusterVersion(): string | undefined {
    return this.#version;
  }

  /** Returns the capabilities that the member last published, or undefined if it has never started. */
  capabilitiesOf(id: string): Capabilities | undefined {
    return this.#capabilities.get(id);
  }

  levelOf(id: string): number {
    return this.#capabilities.get(id)?.level ?? 0;
  }

  /**
   * Applies a committed membership entry to the store. An "update" for an unknown ID lists a new
   * member that cannot vote yet.
   */
  applyChange(change: MembershipChange): void {
    const { peerUrls } = decodeChangeContext(change.context);
    const existing = this.#members.get(change.node);
    const setAttributes = (peerURLs: readonly string[], isLearner: boolean): void => {
      const value = JSON.stringify(isLearner ? { peerURLs, isLearner } : { peerURLs });
      this.#store.apply(setWithoutTtl(`${membersPath}/${change.node}/raftAttributes`, value));
    };
    switch (change.kind) {
      case 'add':
        // The member may already be listed by an earlier "update", possibly with newer URLs, so do
        // not overwrite it. If it is a learner, promote it.
        if (existing === undefined) setAttributes(peerUrls, false);
        else if (existing.isLearner === true) setAttributes(existing.peerUrls, false);
        break;
      case 'addLearner':
        setAttributes(peerUrls, true);
        break;
      case 'update':
        setAttributes(peerUrls, existing?.isLearner === true);
        break;
      case 'remove':
        this.#store.apply({
          kind: 'delete',
          path: `${membersPath}/${change.node}`,
          dir: true,
          recursive: true,
        });
        this.#store.apply({
          ...setWithoutTtl(`${removedPath}/${change.node}`, ''),
          kind: 'create',
          unique: false,
        });
        break;
      default:
        change.kind satisfies never;
    }
    this.reload();
  }

  /** Rebuilds the cache from the store. Call it after a restore, and after a write under the cluster prefix. */
  reload(): void {
    const members = new Map<string, Member>();
    this.#capabilities.clear();
    const removed = new Set(this.#children(removedPath).map((node) => baseName(node.key)));
    for (const node of this.#children(membersPath)) {
      const id = baseName(node.key);
      // Skip removed members. A publish command that is applied after the removal recreates the
      // member's directory.
      if (!removed.has(id)) members.set(id, this.#read(id));
    }
    this.#members = members;
    this.#removed = removed;
    this.#version = this.#value(versionPath);
    this.#sorted = undefined;
  }

  #read(id: string): Member {
    const raft = parseObject(this.#value(`${membersPath}/${id}/raftAttributes`));
    const published = parseObject(this.#value(attributesPath(id)));
    const { name, level, version } = { ...defaultCapabilities, ...published } as Capabilities & {
      name?: unknown;
    };
    if (name !== undefined) this.#capabilities.set(id, { level, version });
    return {
      id,
      name: typeof published['name'] === 'string' ? published['name'] : '',
      peerUrls: toStringArray(raft['peerURLs']).sort(),
      clientUrls: toStringArray(published['clientURLs']).sort(),
      ...(raft['isLearner'] === true ? { isLearner: true } : {}),
    };
  }

  #children(path: string): readonly { readonly key: string }[] {
    return this.#node(path)?.nodes ?? [];
  }

  #value(path: string): string | undefined {
    return this.#node(path)?.value;
  }

  #node(path: string): NodeView | undefined {
    const result = this.#store.get(path, { recursive: false, sorted: false });
    return result.ok ? result.event.node : undefined;
  }
}

function setWithoutTtl(path: string, value: string): SetCommand {
  return { kind: 'set', path, value, dir: false, expiration: undefined, refresh: false };
}

function baseName(key: string): string {
  return key.slice(key.lastIndexOf('/') + 1);
}

function toStringArray(value: unknown): string[] {
  return Array.isArray(value) ? value.map(String) : [];
}

function parseObject(text = ''): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(text)) as Record<string, unknown>;
  } catch {
    return {};
  }
}
