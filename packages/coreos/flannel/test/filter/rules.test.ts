import { describe, expect, it } from 'vitest';
import { checkMasquerading, syncFilterRules } from '../../src/filter/packet-filter.js';
import { planFilter } from '../../src/filter/rules.js';
import { FlannelError } from '../../src/errors.js';
import { parseSubnet } from '../../src/subnet.js';

const settings = {
  network: parseSubnet('10.1.0.0/16') ?? { first: 0, length: 0 },
  localSubnet: parseSubnet('10.1.2.0/24') ?? { first: 0, length: 0 },
  enableMasquerade: true,
  enableForwarding: true,
};

/** The output of iptables-save 1.8, which is the same for its legacy and nft variants. */
const saved = `*filter
:FORWARD DROP [0:0]
:CORRAL-FLANNEL - [0:0]
-A FORWARD -j CORRAL-FLANNEL
-A CORRAL-FLANNEL -s 10.1.0.0/16 -j ACCEPT
-A CORRAL-FLANNEL -d 10.1.0.0/16 -j ACCEPT
COMMIT
*nat
:POSTROUTING ACCEPT [0:0]
:CORRAL-FLANNEL - [0:0]
-A POSTROUTING -j CORRAL-FLANNEL
-A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE
-A CORRAL-FLANNEL -s 10.1.0.0/16 -d 10.1.0.0/16 -j RETURN
-A CORRAL-FLANNEL -s 10.1.0.0/16 ! -d 224.0.0.0/4 -j MASQUERADE --random-fully
-A CORRAL-FLANNEL ! -s 10.1.0.0/16 -d 10.1.2.0/24 -j RETURN
-A CORRAL-FLANNEL ! -s 10.1.0.0/16 -d 10.1.0.0/16 -j MASQUERADE --random-fully
COMMIT
`;
const savedRules = (table: string): readonly string[] => {
  const [, text = ''] = new RegExp(`\\*${table}\\n([^]*?)COMMIT`).exec(saved) ?? [];
  return text.split('\n').filter((line) => line.startsWith('-A CORRAL'));
};

describe('planFilter', () => {
  it("adds missing rules ahead of other programs' rules", () => {
    expect(planFilter(settings, '')).toEqual([
      '*nat',
      ':CORRAL-FLANNEL - [0:0]',
      ...savedRules('nat'),
      '-I POSTROUTING -j CORRAL-FLANNEL',
      'COMMIT',
      '*filter',
      ':CORRAL-FLANNEL - [0:0]',
      ...savedRules('filter'),
      '-I FORWARD -j CORRAL-FLANNEL',
      'COMMIT',
    ]);
  });

  it("inserts its jump after the jumps to Corral's fault injection chains", () => {
    const withFaultChains =
      '*filter\n-A FORWARD -j CORRAL-IN\n-A FORWARD -j CORRAL\n-A FORWARD -j MINE\nCOMMIT\n';

    expect(planFilter(settings, withFaultChains)).toContain('-I FORWARD 3 -j CORRAL-FLANNEL');
  });

  it('changes nothing when all rules are in place', () => {
    expect(planFilter(settings, saved)).toEqual([]);
  });

  it('restores only the table that lacks a rule', () => {
    const withMissingRule = saved.replace(/-A CORRAL-FLANNEL -d .*\n/, '');
    expect(planFilter(settings, withMissingRule)).toEqual([
      '*filter',
      ':CORRAL-FLANNEL - [0:0]',
      ...savedRules('filter'),
      'COMMIT',
    ]);
    const withoutJump = saved.replace('-A POSTROUTING -j CORRAL-FLANNEL\n', '');
    expect(planFilter(settings, withoutJump)).toContain('-I POSTROUTING -j CORRAL-FLANNEL');
  });

  it('removes the rules that are no longer needed', () => {
    expect(planFilter({ ...settings, enableMasquerade: false }, saved)).toEqual([
      '*nat',
      '-D POSTROUTING -j CORRAL-FLANNEL',
      '-F CORRAL-FLANNEL',
      '-X CORRAL-FLANNEL',
      'COMMIT',
    ]);
    expect(planFilter(undefined, saved)).toHaveLength(10);
    expect(planFilter(undefined, '')).toEqual([]);
  });
});

it('requires iptables only for masquerading', async () => {
  const missingProgramError = new FlannelError('E_NO_PROGRAM', 'iptables-save was not found');
  const run = (): Promise<string> => Promise.reject(missingProgramError);

  await syncFilterRules(run, { ...settings, enableMasquerade: false });
  await expect(syncFilterRules(run, settings)).rejects.toBe(missingProgramError);
  await expect(checkMasquerading(run)).rejects.toThrow(
    'failed to set up IP Masquerade. iptables was not found. Install it, or remove --ip-masq',
  );
});
