// How v3 commands are proposed.
import { putRequest } from '@corral/v3-protocol';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { commandType } from '../../../../src/api/v3/machine/commands.js';
import { V3Machine } from '../../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../../src/api/v3/calls/v3-member.js';
import type { Backend, ProposalOutcome } from '../../../../src/member/common/backend.js';
import type { V3Command } from '../../../../src/disk/request-codec.js';
import { anonymousCaller } from '../../../support/api/anonymous-caller.js';

it('retries a write with its original bytes, even if the caller has reused the buffer', async () => {
  const clock = new ManualClock();
  const machine = new V3Machine({ clock, defer: (run) => void setImmediate(run) });
  const proposed: string[] = [];
  const writeV3 = ({ bytes }: V3Command): Promise<ProposalOutcome> => {
    proposed.push(putRequest.decode(bytes).key);
    return Promise.resolve(
      proposed.length === 1
        ? { ok: false, failure: 'E_V3_MEMBERS' }
        : { ok: true, answer: { ok: true, response: { header: { revision: 2 } } } },
    );
  };
  const backend = { memberId: 'a1', clusterId: 'c1', raft: { term: 1 }, writeV3 };
  const member = new V3Member(backend as unknown as Backend, machine, clock);
  const bytes = putRequest.encode({ key: 'mine' });

  const response = member.write(commandType.put, bytes, anonymousCaller);
  bytes.set(putRequest.encode({ key: 'next' }));
  await clock.advance(50);

  await expect(response).resolves.toMatchObject({ header: { revision: 2 } });
  expect(proposed).toEqual(['mine', 'mine']);
});
