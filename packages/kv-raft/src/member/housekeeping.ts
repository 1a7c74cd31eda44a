// The commands that a member proposes on its own: publishing its name and client URLs, setting the
// cluster version, and expiring keys. Runs on every tick, with at most one pending proposal for
// each task.
import type { NodeId, RaftNode } from '@corral/raft';
import type { Applier } from './state/applier.js';
import { clusterVersionCommand, bootstrapTerm, publishCommand } from './state/members.js';
import type { Capabilities } from './state/members.js';
import type { Proposals } from './requests/proposals.js';
import { clusterVersion, serverVersion } from '../config/version.js';
import type { EtcdServerOptions } from './etcd-server-options.js';
import { formatLevel, supportedFormatLevel } from '../disk/format-level.js';

type HousekeepingOptions = {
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
const expiryIntervalMs = 500;

export class Housekeeping {
  readonly #options: HousekeepingOptions;
  readonly #serverOptions: HousekeepingOptions['options'];
  #isPublishing = false;
  #isPublished = false;
  #isRaisingVersion = false;
  #hasCheckedUrls = false;
  #loggedVersion = clusterVersion;
  #isExpiring = false;
  #lastExpireAt = 0;

  constructor(options: HousekeepingOptions) {
    this.#options = options;
    this.#serverOptions = options.options;
  }

  /** Whether this member has confirmed, since it started, that its name and client URLs are published. */
  get isPublished(): boolean {
    return this.#isPublished;
  }

  tick({ leader, role }: Pick<RaftNode, 'leader' | 'role'>): void {
    this.maybePublish(leader);
    if (role === 'leader') this.#expireKeys();
    if (role === 'leader') this.#raiseVersion();
    this.#logVersionChange();
  }

  /** Publishes this member's name and client URLs, unless the cluster state already has them. */
  maybePublish(leader: NodeId | undefined): void {
    // Do not publish until this member has saved an entry from a leader. A published member that
    // restarts without such an entry is assumed to have lost its data.
    if (leader !== undefined && this.#options.applier.appliedTerm > bootstrapTerm) this.#publish();
  }

  /** Called when this member becomes leader. Sets the initial cluster version if there is none. */
  onBecameLeader(): void {
    const { applier, proposals } = this.#options;
    // Stop waiting for proposals from an earlier term. They may be lost, and would take long to
    // time out.
    this.#isExpiring = false;
    this.#isRaisingVersion = false;
    if (applier.members.clusterVersion !== undefined) return;
    void proposals.add(clusterVersionCommand(clusterVersion)).then((outcome) => {
      if (!outcome.ok) return;
      const [major, minor] = clusterVersion.split('.');
      this.#serverOptions.logger.info(
        `set the initial cluster version to ${major ?? ''}.${minor ?? ''}`,
      );
    });
  }

  /** Raises the cluster version to the lowest version among the members. It never decreases. (etcd, server.go) */
  #raiseVersion(): void {
    const { applier, proposals } = this.#options;
    const { logger } = this.#serverOptions;
    const { members } = applier;
    const currentVersion = members.clusterVersion;
    if (this.#isRaisingVersion || currentVersion === undefined) return;
    const lowest = lowestVersion(
      members.list().map(({ id }) => members.capabilitiesOf(id)?.version),
    );
    if (lowest === undefined || !isOlderVersion(currentVersion, lowest)) return;
    this.#isRaisingVersion = true;
    void proposals.add(clusterVersionCommand(lowest)).then((outcome) => {
      this.#isRaisingVersion = false;
      if (outcome.ok)
        logger.info(`updated the cluster version from ${currentVersion} to ${lowest}`);
    });
  }

  /** Logs a new cluster version with etcd's exact message, which scripts wait for before they use the v3 API. */
  #logVersionChange(): void {
    const { clusterVersion: currentVersion = clusterVersion } = this.#options.applier.members;
    if (currentVersion === this.#loggedVersion) return;
    this.#loggedVersion = currentVersion;
    this.#serverOptions.logger.info(
      `enabled capabilities for version ${currentVersion.replace(/\.\d+$/, '')}`,
    );
  }

  #publish(): void {
    const { memberId: id, applier, proposals, clusterId } = this.#options;
    const { name, advertiseClientUrls, v3, version = serverVersion, logger } = this.#serverOptions;
    const capabilities = { level: supportedFormatLevel(v3), version };
    const localMember = applier.members.get(id);
    if (localMember === undefined) return;
    const sortedUrls = [...advertiseClientUrls].sort();
    const areCapabilitiesPublished = sameCapabilities(
      applier.members.capabilitiesOf(id),
      capabilities,
    );
    if (
      localMember.name === name &&
      localMember.clientUrls.join() === sortedUrls.join() &&
      areCapabilitiesPublished
    ) {
      if (!this.#hasCheckedUrls) this.#warnAboutSharedUrls(sortedUrls);
      this.#hasCheckedUrls = true;
      this.#isPublished = true;
      return;
    }
    if (this.#isPublishing) return;
    this.#isPublishing = true;
    void proposals
      .add(publishCommand({ id, name, clientUrls: sortedUrls, capabilities }))
      .then((outcome) => {
        this.#isPublishing = false;
        if (!outcome.ok) return;
        logger.info(`published {Name:${name} ClientURLs:[${sortedUrls.join(' ')}]} to cluster`, {
          clusterId,
        });
      });
  }

  /**
   * Warns if another member advertises one of these URLs. Requests and health checks could then
   * reach the wrong member.
   */
  #warnAboutSharedUrls(clientUrls: readonly string[]): void {
    const { memberId, applier } = this.#options;
    for (const other of applier.members.list()) {
      const shared = clientUrls.filter((url) => other.clientUrls.includes(url));
      if (other.id === memberId || shared.length === 0) continue;
      this.#serverOptions.logger.warn(
        'another member advertises the same client URLs; set a different ' +
          '-advertise-client-urls on each member, unless these URLs belong to a load ' +
          'balancer',
        { member: other.id, urls: shared },
      );
    }
  }

  /**
   * Proposes the deletion of expired keys. The entry carries the leader's time, so all members
   * expire the same keys.
   */
  #expireKeys(): void {
    const { applier, proposals } = this.#options;
    const { clock } = this.#serverOptions;
    if (this.#isExpiring || applier.store.expiringNodes === 0) return;
    if (clock.now() - this.#lastExpireAt < expiryIntervalMs) return;
    this.#lastExpireAt = clock.now();
    this.#isExpiring = true;
    void proposals.add({ kind: 'expire', now: clock.wallTime() }).then(() => {
      this.#isExpiring = false;
    });
  }
}

/**
 * Whether the published capabilities are up to date. A v2-only member publishes no version, so only
 * its level is compared.
 */
function sameCapabilities(
  published: Capabilities | undefined,
  { level, version }: Capabilities,
): boolean {
  return published?.level === level && (level === formatLevel.v2 || published.version === version);
}

/** Returns the lowest version with its patch number set to 0, or undefined if any version is unknown. */
function lowestVersion(versions: readonly (string | undefined)[]): string | undefined {
  let lowest: string | undefined;
  for (const version of versions) {
    if (version === undefined) return undefined;
    if (lowest === undefined || isOlderVersion(version, lowest)) lowest = version;
  }
  return lowest?.replace(/^(\d+\.\d+).*/, '$1.0');
}

function isOlderVersion(version: string, otherVersion: string): boolean {
  const [[major = 0, minor = 0], [otherMajor = 0, otherMinor = 0]] = [version, otherVersion].map(
    (text) => text.split('.').map(Number),
  ) as [number[], number[]];
  return major < otherMajor || (major === otherMajor && minor < otherMinor);
}
