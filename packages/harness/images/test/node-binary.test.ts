import { describe, expect, it } from 'vitest';
import { parseLddOutput } from '../src/node-binary.js';

const officialLddOutput = `	linux-vdso.so.1 (0x00007fc6ca304000)
	libdl.so.2 => /lib/x86_64-linux-gnu/libdl.so.2 (0x00007fc6ca2ee000)
	libstdc++.so.6 => /lib/x86_64-linux-gnu/libstdc++.so.6 (0x00007fc6ca000000)
	libm.so.6 => /lib/x86_64-linux-gnu/libm.so.6 (0x00007fc6c9f20000)
	libgcc_s.so.1 => /lib/x86_64-linux-gnu/libgcc_s.so.1 (0x00007fc6ca2ce000)
	libpthread.so.0 => /lib/x86_64-linux-gnu/libpthread.so.0 (0x00007fc6ca2c9000)
	libc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007fc6c9d3e000)
	/lib64/ld-linux-x86-64.so.2 (0x00007fc6ca306000)
`;

describe('parsing the ldd output of the Node binary', () => {
  it('returns the loader and six libraries for a build from nodejs.org', () => {
    const paths = parseLddOutput(officialLddOutput);

    expect(paths).toEqual([
      '/lib/x86_64-linux-gnu/libdl.so.2',
      '/lib/x86_64-linux-gnu/libstdc++.so.6',
      '/lib/x86_64-linux-gnu/libm.so.6',
      '/lib/x86_64-linux-gnu/libgcc_s.so.1',
      '/lib/x86_64-linux-gnu/libpthread.so.0',
      '/lib/x86_64-linux-gnu/libc.so.6',
      '/lib64/ld-linux-x86-64.so.2',
    ]);
  });

  it('accepts libatomic, which the build of Node 26 links', () => {
    const path = '/lib/x86_64-linux-gnu/libatomic.so.1';
    const output = `${officialLddOutput}\tlibatomic.so.1 => ${path} (0x00007f5ebbbd5000)\n`;

    expect(parseLddOutput(output)).toContain(path);
  });

  it('returns the loader at the path that the binary names, wherever ldd found it', () => {
    const loader = '/lib64/ld-linux-x86-64.so.2';

    expect(parseLddOutput(`\t${loader} => /usr${loader} (0x00007f)\n`)).toEqual([loader]);
  });

  it.each([
    ["Debian's libnode", 'libnode.so.115 => /lib/x86_64-linux-gnu/libnode.so.115 (0x00007f)'],
    ["Homebrew's libuv", 'libuv.so.1 => /home/linuxbrew/.linuxbrew/lib/libuv.so.1 (0x00007f)'],
    ["Nix's loader", '/nix/store/a-glibc-2.40/lib/ld-linux-x86-64.so.2 (0x00007f)'],
    ["Alpine's loader", '/lib/ld-musl-x86_64.so.1 (0x7f)'],
    ['a standard library that is missing', 'libatomic.so.1 => not found'],
  ])('does not take a binary for portable if it needs %s', (_, line) => {
    expect(parseLddOutput(`${officialLddOutput}\t${line}\n`)).toBeUndefined();
  });
});
