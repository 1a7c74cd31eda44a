// Tests how a trace is recorded, cut and rendered.
import { expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import { runScript } from '../src/scenario/index.js';
import { formatMessage } from '../src/trace/format.js';
import { formatSteps, renderTracePage } from '../src/trace/index.js';
import type { Trace } from '../src/trace/index.js';
import { listSteps } from '../src/trace/steps.js';

const record = (...lines: string[]): Trace => runScript(lines.join('\n'), 'a.txt').trace;
const election = [
  'cluster n1= n2=1 set.preVote=off',
  'campaign n2',
  'deliver n2 n1',
  'deliver n1 n2',
];

it('lists each step with its effects, and then the logs', () => {
  expect(formatSteps(record(...election, 'deliver n2 n1', 'crash n1'))).toEqual([
    '  1  n2  times out => candidate in term 2',
    '  2  n1  receives from n2: vote? term 2 last 2/1 => follower in term 2, votes for n2',
    '  3  n2  receives from n1: vote yes term 2 => leader in term 2, appends 3/2',
    '  4  n1  receives from n2: append term 2 after 2/1 [3/2] commit 1',
    '  5  n1  crashes => is down',
    '',
    'n1  down          term 2  commit 1  log',
    'n2  leader        term 2  commit 1  log 2/1 3/2',
  ]);
});

it('shows the entries that a new leader replaces', () => {
  const trace = record('cluster n1=1,1 n2=2 set.preVote=off', 'campaign n2', 'run');

  expect(formatSteps(trace).join('\n')).toContain('=> deletes 2/1 3/1, appends 2/2 3/3');
});

it('reports the whole range of a long replacement', () => {
  const log = Array.from({ length: 30 }, () => 1).join(',');
  const trace = record(`cluster n1=${log} n2=2 set.preVote=off`, 'campaign n2', 'run');

  expect(formatSteps(trace).join('\n')).toContain('=> deletes 2/1 … 31/1, appends 2/2 3/3');
});

it('matches a delayed message to its own sending, and not to a later equal one', () => {
  const steps = listSteps(record(...election, 'run', 'tick n2', 'tick n2', 'deliver n2 n1'));

  expect(steps.at(-1)?.text).toContain('heartbeat');
  expect(steps.at(-1)?.sender).toBe(steps.at(-3)?.event);
});

it('holds no values, and renders the same after a round trip through JSON', () => {
  const trace = record(...election, 'propose n2 secret', 'run');
  const json = JSON.stringify(trace);

  expect(json).not.toContain('secret');
  expect(renderTracePage(JSON.parse(json) as Trace)).toBe(renderTracePage(trace));
});

const idle = (ticks: number) => Array.from({ length: ticks }, () => ['tick n2', 'run']).flat();

it('cuts a long trace and says so, but keeps the election and the last step', () => {
  const trace = record(...election, 'run', ...idle(400), 'crash n1');
  const total = listSteps(trace, Infinity).length;
  const notice = `${total - listSteps(trace).length} of ${total} steps are omitted`;

  const lines = formatSteps(trace);

  expect(lines.length).toBeLessThan(40);
  expect(lines.join('\n')).toMatch(new RegExp(`=> leader in term 2[^]*\n${total} +n1 +crashes`));
  expect(lines[0]).toContain(notice);
  expect(renderTracePage(trace)).toContain(notice);
});

it('shows every step of a scenario with a few hundred steps', () => {
  const trace = record(...election, 'run', ...idle(100));

  expect(formatSteps(trace)).toEqual(formatSteps(trace, Infinity));
});

it('keeps the steps around a marked event, and selects it', () => {
  const events = Array.from({ length: 500 }, (_, i) => {
    return { node: undefined, atMs: i, notes: [`fault ${i}.`], sent: [], isMarked: i === 100 };
  });

  const page = renderTracePage({ source: '', events });

  expect(page).toMatch(/fault 90\.[^]*fault 110\.[^]*fault 499\./);
  expect(page).toMatch(/ checked[^\n]*\n<mark>violation<\/mark> <span> fault 100\./);
});

it('draws an arrow for each delivered message, and selects the last step', () => {
  const page = renderTracePage(record(...election));

  expect(page.match(/marker-end/g)).toHaveLength(2);
  expect(page.match(/id="s\d+" checked/g)).toEqual(['id="s2" checked']);
});

it('escapes the text of scripts and violations', () => {
  const { events } = record(
    'cluster <img>=',
    'campaign <img>',
    'change <img> add <img>x',
    'change <img> addLearner <img>y',
  );
  const violation = { invariant: '<img>', guarantee: '<img>', detail: '<img>' };

  const page = renderTracePage({ source: '<img>', events, violation });

  expect(page).toContain('&#60;img&#62;');
  expect(page).not.toContain('<img');
});

it('formats only the numbers and booleans of a kind of message that it does not know', () => {
  const data = { key: 'secret', bytes: new Uint8Array(1) };
  const message = { kind: 'gossip', from: 'n1', to: 'n2', term: 3, id: 4n, isNew: true, ...data };

  expect(formatMessage(message as unknown as Message)).toBe('kind gossip term 3 id 4 isNew true');
});

it('names the recipients of the message that a step shows, and counts the other messages', () => {
  const sent = ['a', 'b', 'a'].map((text, i) => ({ peer: `n${i + 2}`, text }));

  const [step] = listSteps({ source: '', events: [{ node: 'n1', notes: [], sent }] });

  expect(step?.text).toBe('sends to n2, n4: a (and 1 more)');
});

it('has the whole text of a step as its title, because a narrow window cuts it off', () => {
  expect(renderTracePage(record(...election))).toContain(
    'title="n1 receives from n2: vote? term 2 last 2/1 → follower in term 2, votes for n2"',
  );
});

it.each(['preCandidate', '"saved"', '"…"'])('explains %s in the legend', (term) => {
  expect(
    renderTracePage(record(...election))
      .split('</section>')
      .at(-1),
  ).toContain(term);
});
