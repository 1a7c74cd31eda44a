// Tests adding member names to log lines.
import { RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { withMemberNames } from '../../../src/member/common/member-names.js';
import { startSingleMember } from '../../support/member.js';

describe('withMemberNames', () => {
  it("adds a member's name next to its ID once the name is known", () => {
    const names = new Map<unknown, string>([
      ['a1', ''],
      [7, 'no member'],
    ]);
    const log = new RecordingLog();
    const peerLogger = withMemberNames(log, (id) => names.get(id)).child({ peer: 'a1' });

    peerLogger.info('peer is gone', { reason: 'lost', term: 7 });
    names.set('a1', 'n1');
    peerLogger.warn('peer is gone', { reason: 'lost' });

    expect(log.lines).toStrictEqual([
      {
        level: 'info',
        message: 'peer is gone',
        fields: { peer: 'a1', reason: 'lost', term: 7 },
      },
      {
        level: 'warn',
        message: 'peer is gone',
        fields: { peer: 'a1', peerName: 'n1', reason: 'lost' },
      },
    ]);
  });

  it("adds the leader's name to the log line of the first election", async () => {
    const member = await startSingleMember();
    onTestFinished(() => member[Symbol.asyncDispose]());

    const elected = member.log.lines.find(({ message }) => message === 'leader elected');

    expect(elected?.fields).toMatchObject({ leader: member.memberId, leaderName: 'one' });
  });
});
