// The hasher is compatible with other bcrypt implementations and runs off the event loop.
import { describe, expect, it, onTestFinished } from 'vitest';
import { BcryptHasher } from '../../src/auth/hasher.js';

function createHasher(): BcryptHasher {
  const hasher = new BcryptHasher();
  onTestFinished(() => hasher.close());
  return hasher;
}

describe('BcryptHasher', () => {
  it('creates verifiable hashes with cost 10 and a new salt each time', async () => {
    const bcrypt = createHasher();

    const first = (await bcrypt.hash('pw')) ?? '';
    const second = (await bcrypt.hash('pw')) ?? '';

    expect(first).toMatch(/^\$2a\$10\$[./A-Za-z0-9]{53}$/);
    expect(second).not.toBe(first);
    expect(await bcrypt.hashLike('pw', first)).toBe(first);
    expect(await bcrypt.hashLike('pW', first)).not.toBe(first);
  });

  // Test vectors from jBCrypt and from libxcrypt's crypt(3).
  it.each([
    ['a', '$2a$06$m0CrhHm10qJ3lXRY.5zDGO3rS2KdeeWLuGmsfGlMfOxih58VYVfxe'],
    ['abc', '$2a$06$If6bvum7DFjUnE9p2uDeDu0YHzrHM6tf.iqN8.yx.jNN1ILEf7h0i'],
    ['rasmuslerdorf', '$2y$07$BCryptRequires22Chrcte/VlQH0piJtjXl.0t1XkA8pw9dMXTpOq'],
    [`é ${'x'.repeat(60)}`, '$2b$05$abcdefghijklmnopqrstuuq4oyQtXaE1eNyX2IywzcBFnJeWnG1ZS'],
  ])('hashes %j to %s', async (password, hash) => {
    const bcrypt = createHasher();

    expect(await bcrypt.hashLike(password, hash)).toBe(hash);
  });

  it('returns an empty string if the reference is not a bcrypt hash', async () => {
    const bcrypt = createHasher();

    const hashes = await Promise.all(
      ['', 'pw', '$2a$', '$1$salt$hash'].map((reference) => bcrypt.hashLike('pw', reference)),
    );

    expect(hashes).toEqual(['', '', '', '']);
  });

  it('does not block the event loop', async () => {
    const bcrypt = createHasher();
    let iterations = 0;
    let isRunning = true;
    const spin = (): void => {
      iterations += 1;
      if (isRunning) setImmediate(spin);
    };

    spin();
    await Promise.all(Array.from({ length: 3 }, () => bcrypt.hash('pw')));
    isRunning = false;

    expect(iterations).toBeGreaterThan(100);
  });

  it('rejects new jobs while 64 are pending', async () => {
    const bcrypt = createHasher();

    const jobs = Array.from({ length: 66 }, () => bcrypt.hashLike('x', 'no hash, no work'));
    const hashes = await Promise.all(jobs);

    expect(hashes.filter((hash) => hash === undefined)).toHaveLength(2);
  });

  it('resolves pending and new jobs with undefined once it is closed', async () => {
    const bcrypt = createHasher();
    const pending = bcrypt.hash('pw');

    await bcrypt.close();

    expect(await pending).toBeUndefined();
    expect(await bcrypt.hash('pw')).toBeUndefined();
  });
});
