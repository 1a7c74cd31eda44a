import { describe, expect, it } from 'vitest';
import { parseLddOutput } from '../src/node-binary.js';
import { catchClusterError } from './errors.js';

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
    const paths = parseLddOutput(officialLddOutput, '/usr/bin/node');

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

    expect(parseLddOutput(output, '/usr/bin/node')).toContain(path);
  });

  it('rejects and names libraries that a minimal Debian lacks', async () => {
    const debianLddOutput = `${officialLddOutput}	libuv.so.1 => /lib/x86_64-linux-gnu/libuv.so.1 (0x00007f)
	libicui18n.so.72 => not found
`;

    const error = await catchClusterError(() => parseLddOutput(debianLddOutput, '/usr/bin/node'));

    expect(error.code).toBe('E_IMAGE_BUILD');
    expect(error.exitCode).toBe(5);
    expect(error.message).toContain('cannot copy /usr/bin/node into an image');
    expect(error.details['foreign']).toEqual(['libuv.so.1', 'libicui18n.so.72']);
    expect(error.remedies.join('\n')).toContain('corral image build --pull');
  });

  it('rejects a standard library that is not found', async () => {
    const missingLibmOutput = officialLddOutput.replace(
      /libm\.so\.6 => \S+/,
      'libm.so.6 => not found',
    );

    const error = await catchClusterError(() => parseLddOutput(missingLibmOutput, '/n'));

    expect(error.details['foreign']).toEqual(['libm.so.6']);
  });
});
