// Tests a running member's record of events, and the merging of several records.
import { describe, expect, it } from 'vitest';
import { RaftNode, defaultConfig } from '../src/index.js';
import type { Entry, Message } from '../src/index.js';
import { MemberRecorder, formatSteps, mergeEvents, renderTracePage } from '../src/trace/index.js';
import type { TraceEvent } from '../src/trace/index.js';

const secret = Uint8Array.from('secret', (character) => character.charCodeAt(0));

/** Hosts the follower "a", whose disk is instantaneous. */
function startFollower(now = () => 5) {
  const recovered = {
    hardState: { term: 1, vote: undefined, commit: 1 },
    snapshot: { index: 1, term: 1, voters: ['a', 'b', 'c'] },
    entries: [],
  };
  const core = new RaftNode({ ...defaultConfig, id: 'a', random: { next: () => 0 } }, recovered);
  const recorder = new MemberRecorder(core, recovered, { now, wallTime: () => 1_000 });
  const step = (message: Message): void => {
    const hadReady = core.hasReady();
    core.step(message);
    recorder.received(message, hadReady);
  };
  /** Returns a function that completes the save of the Ready. */
  const takeReady = (): (() => void) => {
    const ready = core.ready();
    recorder.readied(ready);
    return () => {
      const hadReady = core.hasReady();
      core.saved(ready.number);
      recorder.saved(ready.number, ready.messagesAfterSave, hadReady);
    };
  };
  const receive = (...messages: Message[]): void => {
    for (const message of messages) step(message);
    while (core.hasReady()) takeReady()();
  };
  const describeSteps = (uncutMax = Infinity): string =>
    formatSteps({ source: '', ...recorder.read(), live: { absent: {} } }, uncutMax).join('\n');
  return { core, recorder, step, takeReady, receive, describeSteps };
}

/** Hosts "a" as the leader of term 2, with the entry 2/2 committed. */
function startLeader() {
  const member = startFollower();
  const vote = { kind: 'voteReply', from: 'b', to: 'a', term: 2, granted: true } as const;
  member.core.campaign();
  member.receive();
  member.receive({ ...vote, preVote: true });
  member.receive({ ...vote, preVote: false });
  member.receive(accepted(2));
  return member;
}

function accepted(index: number): Message {
  const hint = { hintIndex: 0, hintTerm: 0 };
  return { kind: 'appendReply', from: 'b', to: 'a', term: 2, accepted: true, index, ...hint };
}

function append(term: number, [prevIndex, prevTerm]: [number, number], count = 1): Message {
  const entries = Array.from({ length: count }, (_, i): Entry => {
    return { index: prevIndex + 1 + i, term, kind: 'command', data: secret, change: undefined };
  });
  const from = term === 2 ? 'b' : 'c';
  return { kind: 'append', from, to: 'a', term, prevIndex, prevTerm, entries, commit: 1 };
}

const heartbeat: Message = {
  kind: 'heartbeat',
  from: 'c',
  to: 'a',
  term: 3,
  commit: 1,
  readRound: 0,
};

describe('MemberRecorder', () => {
  it('records the messages and the log, with wall times', () => {
    const { recorder, receive } = startFollower();

    receive(append(2, [1, 1], 2));

    const log = [2, 3].map((index) => ({ index, term: 2 }));
    expect(recorder.read().events).toMatchObject([
      { node: 'a', atMs: 1_000, notes: ['starts'] },
      {
        received: { peer: 'b', text: 'append term 2 after 1/1 [2/2 3/2] commit 1' },
        state: { role: 'follower', term: 2, stableIndex: 1, log },
      },
      { sent: [{ peer: 'b', text: 'accepted term 2 up to 3' }], state: { stableIndex: 3 } },
    ]);
  });

  it('shows a replacement after its append, also if the new entries fill the end of the log', () => {
    const { receive, describeSteps } = startFollower();
    receive(append(2, [1, 1], 2));

    receive(append(3, [1, 1], 100), heartbeat);

    expect(describeSteps()).toMatch(
      /\[2\/3 … 101\/3\][^]*from index 2 .*deletes 2\/2 3\/2, appends 2\/3/,
    );
  });

  it('shows the effects of several messages in a step of their own, after all of them', () => {
    const { receive, describeSteps } = startLeader();
    const last = { lastIndex: 2, lastTerm: 2, preVote: false, transfer: true };

    receive(
      { kind: 'voteRequest', from: 'c', to: 'a', term: 3, ...last },
      { ...accepted(2), term: 3 },
    );

    expect(describeSteps()).toMatch(
      /vote\? term 3 [^=]*\n.*accepted term 3 up to 2\n.* a +follower in term 3, votes for c\n/,
    );
  });

  it.each(['before', 'after'])('does not attribute a proposal to a message %s it', (order) => {
    const { core, step, receive, describeSteps } = startLeader();
    core.propose(secret);
    receive();

    if (order === 'before') step(accepted(3));
    core.propose(secret);
    if (order === 'after') step(accepted(3));
    receive();

    expect(describeSteps()).toMatch(/accepted term 2 up to 3\n.* a +appends 4\/2, commits 3\/2\n/);
  });

  it('shows that a commit waited for the own save, and keeps its acknowledgment in a cut trace', () => {
    const { core, step, takeReady, receive, describeSteps } = startLeader();
    core.propose(secret);
    const completeSave = takeReady();

    step(accepted(3));
    completeSave();
    receive();
    for (let i = 0; i < 10; i += 1) receive(accepted(2));

    expect(describeSteps(0)).toMatch(/up to 3\n.*finishes a save => commits 3\/2\n/);
  });

  it('keeps the message of a batch that changed the term as long as the change', () => {
    const { receive, describeSteps } = startLeader();
    receive(heartbeat, { ...heartbeat, commit: 2 });

    for (let index = 2; index < 500; index += 1)
      receive(append(3, [index, index === 2 ? 2 : 3]), heartbeat);

    expect(describeSteps()).toMatch(/heartbeat term 3 commit 1\n.* a +follower in term 3/);
  });

  it('names a proposal and a timer as causes', () => {
    const { core, recorder, receive, describeSteps } = startLeader();
    core.propose(secret);
    receive();

    while (core.role === 'leader') {
      core.tick();
      recorder.timerFired(false);
      receive();
    }

    expect(describeSteps()).toContain('takes a proposal => appends 3/2\n');
    expect(describeSteps()).toContain('times out => follower in term 2\n');
  });

  it('does not show the entries of a replacement as durable until they are saved', () => {
    const { recorder, receive } = startFollower();
    receive(append(2, [1, 1], 4));

    receive(append(3, [2, 2]));

    expect(recorder.read().events.slice(-3)).toMatchObject([
      { state: { stableIndex: 5 } },
      { notes: ['replaces its entries from index 3'], state: { stableIndex: 2 } },
      { state: { stableIndex: 3 } },
    ]);
  });

  it('reports no append for old entries that return to the end of a shortened log', () => {
    const { receive, describeSteps } = startFollower();
    receive(append(2, [1, 1], 20));

    receive(append(3, [18, 2]));

    expect(describeSteps()).toContain('deletes 19/2 20/2 21/2, appends 19/3\n');
  });

  it('stays bounded under writes, and keeps a replacement, also in a cut trace', () => {
    const { recorder, receive, describeSteps } = startFollower();
    receive(append(2, [1, 1], 2));
    receive(append(3, [1, 1]));

    for (let index = 2; index < 5_000; index += 1) receive(append(3, [index, 3]));

    expect(recorder.read().events.length).toBeLessThan(200);
    expect(describeSteps(80)).toContain('deletes 2/2 3/2');
    expect(describeSteps()).toContain('(events that are no longer recorded)');
  });

  it('shows no log at a step that lies among the evicted events', () => {
    let nowMs = 0;
    const { recorder, receive } = startFollower(() => nowMs);
    receive(append(3, [1, 1]));
    for (nowMs = 2; nowMs < 1_000; nowMs += 1) receive(append(3, [nowMs, 3]));
    const fault = { node: undefined, atMs: 500, notes: ['a fault'], sent: [] };
    const events = mergeEvents([recorder.read().events, [fault]], new Map());

    const panels = renderTracePage({ source: '', events }).split('<section');

    expect(panels.find((panel) => panel.includes('<p> a fault'))).toMatch(
      /<td>a<\/td><td[^>]*>not recorded/,
    );
    expect(panels.at(-1)).toContain('<th>1000</th>');
  });

  it('reports whole ranges, although a state has only the end of the log', () => {
    const { receive, describeSteps } = startFollower();
    receive(append(2, [1, 1], 40));

    receive(append(3, [3, 2], 20));
    receive({ ...heartbeat, commit: 23 });

    expect(describeSteps()).toContain('appends 2/2 … 41/2\n');
    expect(describeSteps()).toContain('deletes 4/2 … 41/2, appends 4/3 … 23/3\n');
    expect(describeSteps()).toContain('commits 2/2 … 23/3\n');
  });

  it('keeps no reference to a kind of message that it does not know', () => {
    const { recorder } = startFollower();
    const message = { kind: 'gossip', from: 'b', to: 'a', term: 3, data: secret };

    recorder.received(message as unknown as Message, false);
    message.term = 99;

    expect(recorder.read().events.at(-1)?.received).toEqual({
      peer: 'b',
      text: 'kind gossip term 3',
    });
  });

  it('does not let heartbeats evict writes', () => {
    const { receive, describeSteps } = startFollower();
    receive(append(3, [1, 1]));
    for (let index = 2; index < 30; index += 1) receive(append(3, [index, 3]));

    for (let i = 0; i < 5_000; i += 1) receive(heartbeat);

    expect(describeSteps()).toContain('after 29/3 [30/3]');
  });

  it('keeps no reference to a received append or its entries', () => {
    const { recorder, receive } = startFollower();
    const message = append(2, [1, 1]);
    receive(message);
    const events = recorder.read();

    if (message.kind === 'append') Object.assign(message.entries[0] ?? {}, { term: 99 });

    expect(recorder.read()).toEqual(events);
  });
});

describe('mergeEvents', () => {
  const event = (node: string | undefined, atMs: number, rest = {}): TraceEvent => {
    return { node, atMs, notes: [], sent: [], ...rest };
  };
  const sends = (peer: string) => ({ sent: [{ peer, text: 'hello' }] });
  const receives = (peer: string) => ({ received: { peer, text: 'hello' } });
  const mergeTimes = (...lists: TraceEvent[][]) =>
    mergeEvents(lists, new Map()).map(({ atMs }) => atMs);

  it('puts a message before its arrival, although the clocks disagree', () => {
    expect(
      mergeTimes([event('a', 1, receives('b'))], [event('b', 2), event('b', 3, sends('a'))]),
    ).toEqual([2, 3, 1]);
  });

  it('puts a message before its arrival, although an equal one was sent long before', () => {
    const a = [event('a', 2, receives('b')), event('a', 101, receives('b'))];
    const b = [event('b', 1, sends('a')), event('b', 103, sends('a'))];

    expect(mergeTimes(a, b)).toEqual([1, 2, 103, 101]);
  });

  it('keeps the order of time if messages repeat', () => {
    const a = [event('a', 1, sends('b')), event('a', 4, receives('b')), event('a', 5, sends('b'))];
    const b = [event('b', 2, receives('a')), event('b', 3, sends('a')), event('b', 6, sends('a'))];

    expect(mergeTimes(a, b, [event(undefined, 900)])).toEqual([1, 2, 3, 4, 5, 6, 900]);
  });

  it('replaces member IDs with node names', () => {
    const events = [event('a', 1, { ...receives('b'), ...sends('b'), state: { vote: 'b' } })];

    expect(mergeEvents([events], new Map(Object.entries({ a: 'n1', b: 'n2' })))).toMatchObject([
      { node: 'n1', ...receives('n2'), ...sends('n2'), state: { vote: 'n2' } },
    ]);
  });
});

it('shows wall times and absent members on the page of a running cluster', () => {
  const { events } = startFollower().recorder.read();

  const page = renderTracePage({ source: '', events, live: { absent: { n2: '<paused>' } } });

  expect(page).toContain('<time>00:00:01.000</time>');
  expect(page).toMatch(/<td>n2<\/td><td[^>]*>&#60;paused&#62;: its events are unavailable/);
});
