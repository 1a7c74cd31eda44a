// Replays short recorded v2 API sequences against a single Corral member and, if it is installed,
// against etcd 3.4.
import { readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Player } from './sequences/player.js';
import { record, recording } from './sequences/record.js';
import { isMarked, parseSequences, withAnswers, withoutMarked } from './sequences/sequence.js';
import type { Sequence } from './sequences/sequence.js';
import { startSingleMember } from './support/member.js';
import { etcdFound, startEtcd } from './support/programs.js';

const folder = join(import.meta.dirname, 'sequences');
const files = readdirSync(folder).filter((name) => name.endsWith('.txt'));
const origins = ['--cors', 'http://one.example:8080,http://two.example:80'];

const sequences = new Map(
  files.map((file) => [file, parseSequences(readFileSync(join(folder, file), 'utf8'))]),
);
const sequencesOf = (file: string): readonly Sequence[] => sequences.get(file) ?? [];
type Answers = Awaited<ReturnType<Player['play']>>;

/**
 * Whether a sequence is slow, because it waits for a key to expire or creates users, whose
 * passwords take time to hash.
 */
function needsServer({ steps }: Sequence): boolean {
  return steps.some(
    ({ asked, answer }) =>
      answer.some((line) => line.includes('"action":"expire"')) ||
      asked.some((line) => line.startsWith('> PUT /v2/auth/')),
  );
}

describe('Corral matches the recorded v2 responses', () => {
  const play = playerOn(() => startSingleMember(origins), { skipMarked: false });

  describe.each(files)('sequences/%s:', (file) => {
    const told: Sequence[] = [];
    afterAll(() => record(join(folder, file), told, (step) => !etcdFound || isMarked(step)));

    it.each(sequencesOf(file).map((one) => [one.name, one] as const))('%s', async (_, sequence) => {
      const answers = await play(sequence);

      const answered = withAnswers(sequence, answers);
      told.push(answered);
      if (!recording) expect(answered).toEqual(sequence);
    });
  });
});

describe.runIf(etcdFound)('etcd 3.4 matches the recorded v2 responses', () => {
  const play = playerOn(() => startEtcd(origins), { skipMarked: true });

  describe.each(files)('sequences/%s:', (file) => {
    const told: Sequence[] = [];
    afterAll(() => record(join(folder, file), told, (step) => !isMarked(step)));

    it.each(sequencesOf(file).map((one) => [one.name, one] as const))('%s', async (_, sequence) => {
      const answers = await play(sequence);

      const answered = withAnswers(sequence, answers);
      told.push(answered);
      if (!recording) expect(answered).toEqual(withoutMarked(sequence));
    });
  });
});

it('has at least 400 sequences, with unique names', () => {
  const names = files.flatMap((file) =>
    sequencesOf(file).map((one) => `${basename(file)}: ${one.name}`),
  );

  expect(names.length).toBeGreaterThanOrEqual(400);
  expect(new Set(names).size).toBe(names.length);
});

/**
 * Plays the sequences of a `describe` block in order on one shared server. Slow sequences run
 * concurrently, each on a dedicated server, because every write affects the store index.
 */
function playerOn(
  start: () => Promise<AsyncDisposable & { readonly url: string }>,
  options: Parameters<Player['play']>[1],
): (sequence: Sequence) => Promise<Answers> {
  const running: AsyncDisposable[] = [];
  const meanwhile = new Map<Sequence, Promise<Answers>>();
  let player: Player | undefined;
  const startOne = async (): Promise<string> => {
    const server = await start();
    running.push(server);
    return server.url;
  };
  beforeAll(async () => {
    const waiting = files.flatMap(sequencesOf).filter(needsServer);
    const [url, ...others] = await Promise.all([startOne(), ...waiting.map(startOne)]);
    player = await Player.on(url);
    const players = await Promise.all(others.map((other) => Player.on(other, { writes: 0 })));
    for (const [i, sequence] of waiting.entries()) {
      const answers = players[i]!.play(sequence, options);
      // The sequence's own test reports any failure.
      answers.catch(() => undefined);
      meanwhile.set(sequence, answers);
    }
  });
  afterAll(() => Promise.all(running.map((server) => server[Symbol.asyncDispose]())));
  return (sequence) => {
    if (player === undefined) throw new Error('the server did not start');
    return meanwhile.get(sequence) ?? player.play(sequence, options);
  };
}
