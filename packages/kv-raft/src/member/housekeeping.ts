// The commands that a member proposes on its own: publishing its name and client URLs, setting the
// cluster version, and expiring keys. Runs on every tick, with at most one pending proposal for
// each task.
import type { NodeId, RaftNode } from '@corral/raft';
import type { Applier } from './applier.js';
import { clusterVersionCommand, firstTerm, publishCommand } from './members.js';
import type { Understands } from './members.js';
import type { Proposals } from './proposals.js';
import { clusterVersion, serverVersion } from '../config/version.js';
import type { EtcdServerOptions } from './etcd-server-options.js';
import { entryLevel, levelWith } from '../disk/entry-level.js';

export type HousekeepingOptions = {
  readonly memberId: NodeId;
  readonly clusterId: string;
  readonly options: Pick<
    EtcdServerOptions,
    'name' | 'advertiseClientUrls' | 'v3' | 'version' | 'clock' | 'logger'
  >;
  readonly applier: Applier;
  readonly proposals: Proposals;
};

/** How often to check for expired keys (500 ms, as in etcd). */
const expireEveryMs = 500;

export class Housekeeping {
  readonly #options: HousekeepingOptions;
  readonly #member: HousekeepingOptions['options'];
  #publishing = false;
  #isPublished = false;
  #raising = false;
  #compared = false;
  #toldVersion = clusterVersion;
  #expiring = false;
  #lastExpireAt = 0;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
    this.#member = options.options;
  }

  /** Whether this process has seen its name and client URLs in the cluster state. */
  get isPublished(): boolean {
    return this.#isPublished;
  }

  tick({ leader, role }: Pick<RaftNode, 'leader' | 'role'>): void {
    this.announce(leader);
    if (role === 'leader') this.#expireKeys();
    if (role === 'leader') this.#raiseVersion();
    this.#tellVersion();
  }

  /** Publishes this member's name and client URLs, unless the cluster state already has them. */
  announce(leader: NodeId | undefined): void {
    // Wait until an entry from a leader is on disk. A member that has published but has an empty
    // log is assumed to have lost its data.
    if (leader !== undefined && this.#options.applier.appliedTerm > firstTerm) this.#publish();
  }

  /** Called when this member becomes leader. Sets the initial cluster version if there is none. */
  startLeading(): void {
    const { applier, proposals } = this.#options;
    // Proposals from an earlier term as leader may be lost, and would take a long time to time out.
    this.#expiring = false;
    this.#raising = false;
    if (applier.members.clusterVersion !== undefined) return;
    void proposals.add(clusterVersionCommand(clusterVersion)).then((outcome) => {
      if (!outcome.ok) return;
      const [major, minor] = clusterVersion.split('.');
      this.#member.logger.info(`set the initial cluster version to ${major ?? ''}.${minor ?? ''}`);
    });
  }

  /** The cluster version is the lowest version of all members, and never decreases. (etcd, server.go) */
  #raiseVersion(): void {
    const { applier, proposals } = this.#options;
    const { logger } = this.#member;
    const { members } = applier;
    const now = members.clusterVersion;
    if (this.#raising || now === undefined) return;
    const lowest = lowestVersion(members.list().map(({ id }) => members.understands(id)?.version));
    if (lowest === undefined || !isBelow(now, lowest)) return;
    this.#raising = true;
    void proposals.add(clusterVersionCommand(lowest)).then((outcome) => {
      this.#raising = false;
      if (outcome.ok) logger.info(`updated the cluster version from ${now} to ${lowest}`);
    });
  }

  /** Logs etcd's exact message, which scripts wait for before they use the v3 API. */
  #tellVersion(): void {
    const { clusterVersion: now = clusterVersion } = this.#options.applier.members;
    if (now === this.#toldVersion) return;
    this.#toldVersion = now;
    this.#member.logger.info(`enabled capabilities for version ${now.replace(/\.\d+$/, '')}`);
  }

  #publish(): void {
    const { memberId: id, applier, proposals, clusterId } = this.#options;
    const { name, advertiseClientUrls, v3, version = serverVersion, logger } = this.#member;
    const understands = { level: levelWith(v3), version };
    const own = applier.members.get(id);
    if (own === undefined) return;
    const wanted = [...advertiseClientUrls].sort();
    const isKnown = sameUnderstanding(applier.members.understands(id), understands);
    if (own.name === name && own.clientUrls.join() === wanted.join() && isKnown) {
      if (!this.#compared) this.#warnOfSharedUrls(wanted);
      this.#compared = true;
      this.#isPublished = true;
      return;
    }
    if (this.#publishing) return;
    this.#publishing = true;
    void proposals
      .add(publishCommand({ id, name, clientUrls: wanted, understands }))
      .then((outcome) => {
        this.#publishing = false;
        if (!outcome.ok) return;
        logger.info(`published {Name:${name} ClientURLs:[${wanted.join(' ')}]} to cluster`, {
          clusterId,
        });
      });
  }

  /** With shared URLs, requests and health checks meant for one member would reach another. */
  #warnOfSharedUrls(clientUrls: readonly string[]): void {
    const { memberId, applier } = this.#options;
    for (const other of applier.members.list()) {
      const shared = clientUrls.filter((url) => other.clientUrls.includes(url));
      if (other.id === memberId || shared.length === 0) continue;
      this.#member.logger.warn(
        'another member advertises the same client URLs; set a different ' +
          '-advertise-client-urls on each member, unless these URLs belong to a load ' +
          'balancer',
        { member: other.id, urls: shared },
      );
    }
  }

  /** Keys expire by the leader's clock. The entry carries the leader's time to all members. */
  #expireKeys(): void {
    const { applier, proposals } = this.#options;
    const { clock } = this.#member;
    if (this.#expiring || applier.store.expiringNodes === 0) return;
    if (clock.now() - this.#lastExpireAt < expireEveryMs) return;
    this.#lastExpireAt = clock.now();
    this.#expiring = true;
    void proposals.add({ kind: 'expire', now: clock.wallTime() }).then(() => {
      this.#expiring = false;
    });
  }
}

/** A v2-only member publishes neither level nor version, so its version is not compared. */
function sameUnderstanding(
  known: Understands | undefined,
  { level, version }: Understands,
): boolean {
  return known?.level === level && (level === entryLevel.v2 || known.version === version);
}

/** Returns the lowest version with its patch number set to 0, or undefined if any version is unknown. */
function lowestVersion(versions: readonly (string | undefined)[]): string | undefined {
  let lowest: string | undefined;
  for (const version of versions) {
    if (version === undefined) return undefined;
    if (lowest === undefined || isBelow(version, lowest)) lowest = version;
  }
  return lowest?.replace(/^(\d+\.\d+).*/, '$1.0');
}

function isBelow(one: string, other: string): boolean {
  const [[a = 0, b = 0], [c = 0, d = 0]] = [one, other].map((text) =>
    text.split('.').map(Number),
  ) as [number[], number[]];
  return a < c || (a === c && b < d);
}
