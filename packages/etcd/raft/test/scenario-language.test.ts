// Tests the scenario language itself: its errors, its faults, and that it checks the invariants.
import { afterEach, describe, expect, it, vi } from 'vitest';
import { RaftNode } from '../src/index.js';
import type { Message, Ready } from '../src/index.js';
import { Log } from '../src/log.js';
import { Progress } from '../src/progress.js';
import { ReadIndex } from '../src/read-index.js';
import { ScriptError, runScript } from '../src/scenario/index.js';

const cluster = 'cluster n1= n2= n3= set.preVote=off set.checkQuorum=off';
const elected = [cluster, 'campaign n1', 'run quietly'];
const run = (...lines: string[]) => runScript(lines.join('\n'), 'a.txt');
const outputOf = (...lines: string[]) => run(...lines, '----').text.split('----\n')[1];

afterEach(() => {
  vi.restoreAllMocks();
});

describe('a wrong script', () => {
  it.each([
    ['fly n1', 'unknown command fly. Use one of: cluster, join, campaign'],
    ['campaign', 'expected NODE. Usage: campaign NODE'],
    ['campaign n9', 'unknown member n9. Use one of: n1, n2, n3'],
    ['campaign n1 now', 'unexpected argument now. Usage: campaign NODE'],
    ['cut n1 n2 n9', 'unknown member n9'],
    ['disk n1 stall', 'expected hold|save|release. Usage: disk NODE'],
    ['restart n1 safe=1', 'unexpected argument safe. Usage: restart NODE [power] [saved=COUNT]'],
    ['tick n1 soon', 'soon is not an integer from 0 to 10000'],
    ['tick n1 10001', '10001 is not an integer from 0 to 10000'],
    ['join n1', 'n1 exists already'],
    ['cluster n4=', 'a script starts with its only "cluster" line'],
  ])('is rejected at the line "%s"', (line, message) => {
    expect(() => run('# A comment.', cluster, line)).toThrow(`a.txt:3: ${message}`);
  });

  it.each([
    ['', 'the script has no "cluster" line'],
    ['campaign n1', 'a script starts with its only "cluster" line'],
    ['cluster n1 n2', 'write a member with an empty log as "n1="'],
    ['cluster n1=2,1', 'give each member the ascending terms of its log'],
    ['cluster n1=1,3 n2=2,3', 'logs must match up to an entry that they share'],
    [
      'cluster n1= set.prevote=off',
      'unknown set.prevote. Use one of: askerConfirms, electionTicks',
    ],
    ['cluster n1= set.preVote=0', 'preVote must be on or off'],
    ['cluster n1= set.electionTicks=0', 'electionTicks must be at least 1, not 0'],
    ['cluster n1=\ncrash n1\ntick n1', 'n1 is not running. Start it with "restart n1"'],
  ])('is rejected if it is "%s"', (script, message) => {
    expect(() => run(script)).toThrow(ScriptError);
    expect(() => run(script)).toThrow(message);
  });
});

describe('commands', () => {
  it('ignores a comment at the end of a line', () => {
    expect(outputOf(...elected, 'propose n1 x # a write', 'log n1')).toMatch(/ 3\/2"x"\n$/);
  });

  it('skips the delivery of a message that is not in flight, and lists those that are', () => {
    const { skipped, trace } = run(cluster, 'campaign n1', 'deliver n1 n2 vote');

    expect(skipped).toEqual([
      'a.txt:3: skipped "deliver n1 n2 vote": no such message. In flight: voteRequest',
    ]);
    expect(trace.violation).toBeUndefined();
  });

  it.each([
    ['voteRequest', 2],
    ['voteRequest skip=1', 3],
    ['voteRequest last', 5],
    ['last skip=1', 4],
  ])('selects a message with "%s"', (selector, term) => {
    const campaigns = Array.from({ length: 4 }, () => 'campaign n1');

    expect(outputOf(cluster, ...campaigns, `deliver n1 n2 ${selector}`)).toContain(
      `n2 > n1: vote yes term ${term}`,
    );
  });

  it.each([
    ['restart n2', 2],
    ['restart n2 power', 1],
  ])('"%s" recovers the commit index %i', (restart, commit) => {
    expect(outputOf(...elected, restart, 'status n2')).toContain(`leader - commit ${commit} `);
  });

  it('keeps only the given number of held saves in a crash', () => {
    const writes = ['disk n1 hold', 'propose n1 a', 'propose n1 b'];

    expect(outputOf(...elected, ...writes, 'crash n1 saved=1', 'log n1')).toMatch(
      /n1 after 1\/1: 2\/2\(\) 3\/2"a"\n$/,
    );
  });

  it('handles the inputs of a batch in one Ready', () => {
    const batch = ['batch n1 start', 'propose n1 a', 'propose n1 b', 'batch n1 end'];

    expect(outputOf(...elected, ...batch)).toContain('commit 2, 3/2"a" 4/2"b"\n');
  });
});

describe('the correct core', () => {
  it.each([
    [
      'replicates a long log one entry at a time',
      `cluster n1=${'1,'.repeat(400)}1 n2= n3= n4= n5= set.maxAppendBytes=1\ncampaign n1\nrun`,
    ],
    ['has many messages in flight', 'cluster n1= n2= n3=\ntick n1 10000\nrun'],
    [
      'starts with a term that only one member has entries of',
      'cluster n1=1,1,2 n2= n3=\ncut n1 n2 n3\ncampaign n2\nrun\npropose n2 x y\nrun',
    ],
  ])('violates nothing if it %s', (_, script) => {
    expect(run(script).trace.violation).toBeUndefined();
  });
});

describe('the trace', () => {
  it.each([
    ['propose n2 x', /^rejects it: \S+/],
    ['read n2 1', /^rejects it: \S+/],
    ['change n2 add n4', /^rejects it: \S+/],
    ['transfer n1 n9', /^rejects it: \S+/],
    ['log n1', /^n1 after 1\/1: 2\/2/],
    ['status n2', /^n2 follower term 2/],
  ])('has the result of "%s"', (line, result) => {
    const notes = run(...elected, line).trace.events.flatMap((event) => event.notes);

    expect(notes.at(-1)).toMatch(result);
  });
});

describe('invariants', () => {
  const isolatedLeader = [...elected, 'cut n1 n2 n3', 'read n1 1'];
  const confirmAtOnce = (): void => {
    const requestRead = vi.spyOn(ReadIndex.prototype, 'add');
    const ready: (this: RaftNode) => Ready = Reflect.get(RaftNode.prototype, 'ready');
    vi.spyOn(RaftNode.prototype, 'ready').mockImplementation(function (this: RaftNode) {
      const reads = requestRead.mock.calls.splice(0).map(([id]) => ({ id, index: this.commit }));
      return { ...ready.call(this), reads };
    });
  };

  it('reports a broken rule if the script breaks no guarantee', () => {
    confirmAtOnce();

    const { trace } = run(...isolatedLeader, 'tick n2');

    expect(trace.violation?.invariant).toBe('a majority confirms a read');
    expect(trace.events.at(-1)?.notes).toContain('serves a read at index 2');
  });

  it('prefers a broken guarantee to the rule that was broken first', () => {
    confirmAtOnce();

    expect(run(...isolatedLeader, 'campaign n2', 'run', 'read n1 2').trace.violation).toEqual({
      invariant: 'reads are linearizable',
      guarantee: 'A read sees every write that completed before the read began.',
      detail: 'n1 serves a read at index 2 in term 2, but entry 3 was applied before it began',
      index: 3,
    });
  });

  it('names the entry that a new leader lacks, and who committed it', () => {
    vi.spyOn(Log.prototype, 'isUpToDate').mockReturnValue(true);

    const { trace } = run(
      cluster,
      'cut n3 n1',
      'campaign n1',
      'run',
      'campaign n3',
      'campaign n3',
      'run',
    );

    expect(trace.violation?.detail).toBe(
      'n3 leads in term 3 without entry 2 of term 2, which n1 committed in term 2',
    );
  });

  it('detects a leader that counts a vote which nobody sent', () => {
    const step: (this: RaftNode, message: Message) => void = Reflect.get(
      RaftNode.prototype,
      'step',
    );
    vi.spyOn(RaftNode.prototype, 'step').mockImplementation(function (this: RaftNode, message) {
      step.call(this, message.kind === 'voteReply' ? { ...message, granted: true } : message);
    });

    const { trace } = run('cluster n1= n2=1 n3=1 set.preVote=off', 'campaign n1', 'run');

    expect(trace.violation?.invariant).toBe('a majority elects the leader');
  });

  it('detects a match index that no follower acknowledged', () => {
    vi.spyOn(Progress.prototype, 'onEntriesSent').mockImplementation(function (
      this: Progress,
      index,
    ) {
      [this.match, this.next] = [1, index + 1];
    });

    const { trace } = run(cluster, 'campaign n1', 'deliver n1 n2', 'deliver n2 n1');

    expect(trace.violation?.invariant).toBe('a match index is true');
  });

  it('reports an exception of the core as a violation', () => {
    vi.spyOn(RaftNode.prototype, 'tick').mockImplementation(() => {
      throw new TypeError('broken');
    });

    expect(run(cluster, 'tick n1').trace.violation).toMatchObject({
      invariant: 'a member goes on',
      detail: 'TypeError: broken',
    });
  });

  it('`recover` accepts the documented deadlock after shrinking from two voters to one', () => {
    const removal = ['campaign n2', 'run', 'change n2 remove n2', 'deliver n2 n1', 'deliver n1 n2'];
    const election = ['drop', 'campaign n1', 'deliver n1 n2', 'disk n1 hold', 'deliver n2 n1'];
    const crash = ['deliver n1 n2 append', 'restart n1', 'recover', 'status n1', '----'];

    const { text, trace } = run(cluster.replace(' n3=', ''), ...removal, ...election, ...crash);

    expect(text).toMatch(/n1 \w+ term \d+ leader - commit 2 applied 2 voters n1 n2\n$/);
    expect(trace.violation).toBeUndefined();
  });

  it('`recover` fails only if the cluster cannot catch up', () => {
    const script = [cluster, 'cut n3 n1 n2', 'campaign n1', 'run', 'crash n2', 'recover'];
    expect(run(...script).trace.violation).toBeUndefined();

    vi.spyOn(Progress.prototype, 'onHeartbeatReply').mockReturnValue(undefined);

    expect(run(...script).trace.violation?.detail).toMatch(/does not recover: n3 has applied 1 of/);
  });
});
