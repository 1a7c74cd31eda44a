// Replays short recorded v2 API sequences against a single Corral member and, if it is installed,
// against etcd 3.4.
import { readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Player } from './sequences/player.js';
import { record, isRecording } from './sequences/record.js';
import {
  differsFromEtcd,
  parseSequences,
  withResponses,
  withoutMarked,
} from './sequences/sequence.js';
import type { Sequence } from './sequences/sequence.js';
import { startSingleMember } from './support/member.js';
import { hasEtcd, startEtcd } from './support/programs.js';

const sequencesDir = join(import.meta.dirname, 'sequences');
const files = readdirSync(sequencesDir).filter((name) => name.endsWith('.txt'));
const corsArgs = ['--cors', 'http://one.example:8080,http://two.example:80'];

const sequences = new Map(
  files.map((file) => [file, parseSequences(readFileSync(join(sequencesDir, file), 'utf8'))]),
);
const sequencesOf = (file: string): readonly Sequence[] => sequences.get(file) ?? [];
type Responses = Awaited<ReturnType<Player['play']>>;

/** Whether a sequence is slow enough to get its own server: it waits for a key to expire, or hashes passwords. */
function needsDedicatedServer({ steps }: Sequence): boolean {
  return steps.some(
    ({ request, response }) =>
      response.some((line) => line.includes('"action":"expire"')) ||
      request.some((line) => line.startsWith('> PUT /v2/auth/')),
  );
}

describe('Corral matches the recorded v2 responses', () => {
  const play = createPlayer(() => startSingleMember(corsArgs), { skipMarked: false });

  describe.each(files)('sequences/%s:', (file) => {
    const played: Sequence[] = [];
    afterAll(() =>
      record(join(sequencesDir, file), played, (step) => !hasEtcd || differsFromEtcd(step)),
    );

    it.each(sequencesOf(file).map((sequence) => [sequence.name, sequence] as const))(
      '%s',
      async (_, sequence) => {
        const responses = await play(sequence);

        const actual = withResponses(sequence, responses);
        played.push(actual);
        if (!isRecording) expect(actual).toEqual(sequence);
      },
    );
  });
});

describe.runIf(hasEtcd)('etcd 3.4 matches the recorded v2 responses', () => {
  const play = createPlayer(() => startEtcd(corsArgs), { skipMarked: true });

  describe.each(files)('sequences/%s:', (file) => {
    const played: Sequence[] = [];
    afterAll(() => record(join(sequencesDir, file), played, (step) => !differsFromEtcd(step)));

    it.each(sequencesOf(file).map((sequence) => [sequence.name, sequence] as const))(
      '%s',
      async (_, sequence) => {
        const responses = await play(sequence);

        const actual = withResponses(sequence, responses);
        played.push(actual);
        if (!isRecording) expect(actual).toEqual(withoutMarked(sequence));
      },
    );
  });
});

it('has at least 400 sequences, with unique names', () => {
  const names = files.flatMap((file) =>
    sequencesOf(file).map((sequence) => `${basename(file)}: ${sequence.name}`),
  );

  expect(names.length).toBeGreaterThanOrEqual(400);
  expect(new Set(names).size).toBe(names.length);
});

/**
 * Returns a function that plays a sequence on a server that the `describe` block shares. Slow
 * sequences run in the background on their own servers, because their writes would change the
 * shared server's index.
 */
function createPlayer(
  start: () => Promise<AsyncDisposable & { readonly url: string }>,
  options: Parameters<Player['play']>[1],
): (sequence: Sequence) => Promise<Responses> {
  const running: AsyncDisposable[] = [];
  const concurrentRuns = new Map<Sequence, Promise<Responses>>();
  let player: Player | undefined;
  const startServer = async (): Promise<string> => {
    const server = await start();
    running.push(server);
    return server.url;
  };
  beforeAll(async () => {
    const slowSequences = files.flatMap(sequencesOf).filter(needsDedicatedServer);
    const [url, ...dedicatedUrls] = await Promise.all([
      startServer(),
      ...slowSequences.map(startServer),
    ]);
    player = await Player.connect(url);
    const players = await Promise.all(
      dedicatedUrls.map((dedicatedUrl) => Player.connect(dedicatedUrl, { writes: 0 })),
    );
    for (const [i, sequence] of slowSequences.entries()) {
      const responses = players[i]!.play(sequence, options);
      // Avoid an unhandled rejection. The test of this sequence awaits the promise later.
      responses.catch(() => undefined);
      concurrentRuns.set(sequence, responses);
    }
  });
  afterAll(() => Promise.all(running.map((server) => server[Symbol.asyncDispose]())));
  return (sequence) => {
    if (player === undefined) throw new Error('the server did not start');
    return concurrentRuns.get(sequence) ?? player.play(sequence, options);
  };
}
