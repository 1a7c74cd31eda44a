// Writes a new member's initial log, which holds either the cluster's initial members or the data
// that seeds a new cluster.
import { CodedError, errorMessage } from '@corral/kit';
import type { Entry } from '@corral/raft';
import type { ServerConfig } from '../config/config.js';
import { createMember, rejectLostMember } from '../disk/data-dir.js';
import type { DataDirOptions, NewMember } from '../disk/data-dir.js';
import { encodeChangeContext, bootstrapTerm } from '../member/state/members.js';
import type { BootstrapPlan } from '../bootstrap/plan.js';

export class InitialDataError extends CodedError<'E_INITIAL_DATA'> {}

type InitConfig = Pick<ServerConfig, 'initialData' | 'bumpRevision' | 'enableV3'>;
type MemberPlan = BootstrapPlan & { readonly kind: 'new' | 'join' };

/**
 * Creates a new member on disk according to `plan`. Rejects with InitialDataError or DiskError, in
 * which case nothing is created.
 */
export async function initializeMember(
  options: DataDirOptions,
  plan: MemberPlan,
  { initialData, bumpRevision, enableV3 }: InitConfig,
): Promise<void> {
  if (plan.kind === 'new') rejectLostMember(options.dataDir);
  if (initialData !== undefined && plan.kind === 'new') {
    await initializeFromData(options, plan, { path: initialData, bumpRevision, enableV3 });
    return;
  }
  if (initialData !== undefined) {
    options.logger.warn('-initial-data has no effect: this member is joining an existing cluster');
  }
  await createMember(options, buildInitialLog(plan));
}

async function initializeFromData(
  options: DataDirOptions,
  plan: MemberPlan & { readonly kind: 'new' },
  { path, bumpRevision, enableV3 }: Omit<InitConfig, 'initialData'> & { readonly path: string },
): Promise<void> {
  const { clock, logger } = options;
  const { buildInitialMemberState, readInitialData } = await import('./initial-data.js');
  const { createMemberFromState } = await import('./new-member.js');
  const data = await readInitialData(path, { skipsHash: false, bumpRevision, clock, logger }).catch(
    (error: unknown) => {
      throw new InitialDataError(
        'E_INITIAL_DATA',
        `cannot initialize the cluster from ${path}: ${errorMessage(error)}. ` +
          '-initial-data accepts a backup, the data directory of a member, or a v3 snapshot',
        { cause: error, details: { path } },
      );
    },
  );
  if (data.v3 !== undefined && !enableV3) {
    throw new InitialDataError(
      'E_INITIAL_DATA',
      `${path} contains v3 keys: start all members with -enable-v3`,
      { details: { path } },
    );
  }
  await createMemberFromState(options, buildInitialMemberState(data, plan));
  logger.info('initializing the cluster from existing data', { path, v2Index: data.store.index });
}

/** Builds one membership entry per initial member. The entries are identical on all members. */
function buildInitialLog(plan: MemberPlan): NewMember {
  const identity = { clusterId: plan.clusterId, memberId: plan.memberId };
  if (plan.kind === 'join') {
    return { identity, hardState: { term: 0, vote: undefined, commit: 0 }, entries: [] };
  }
  const entries = plan.members.map(({ id, peerUrls }, i): Entry => {
    const context = encodeChangeContext({ peerUrls, session: 0, sequence: 0 });
    const change = { kind: 'add', node: id, context } as const;
    return {
      index: i + 1,
      term: bootstrapTerm,
      kind: 'membership',
      data: new Uint8Array(0),
      change,
    };
  });
  const hardState = { term: bootstrapTerm, vote: undefined, commit: entries.length };
  return { identity, hardState, entries };
}
