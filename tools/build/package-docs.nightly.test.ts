// Checks that the Markdown files in the npm package link only to files that the package contains.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');

it('the npm package contains every file and example that its Markdown files refer to', () => {
  const args = ['pack', '--dry-run', '--json', '--ignore-scripts'];
  const output = execFileSync('npm', args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 26 });
  const [{ files }] = JSON.parse(output) as [{ readonly files: readonly { path: string }[] }];
  const shippedFiles = files.map(({ path }) => path);
  const isShipped = (path: string): boolean =>
    shippedFiles.some((file) => file === path || file.startsWith(join(path, '/')));
  const markdownFiles = shippedFiles.filter((path) => path.endsWith('.md'));

  const deadLinks = markdownFiles.flatMap((markdownFile) => {
    const text = readFileSync(join(root, markdownFile), 'utf8');
    const links = [...text.matchAll(/\]\((?!https?:)([^)#\s]+)/g)].map(([, link = '']) =>
      join(dirname(markdownFile), link),
    );
    const examples = text.match(/(?<![\w/])examples\/[\w./@-]*\w/g) ?? [];
    return [...links, ...examples]
      .filter((path) => !isShipped(path))
      .map((path) => `${markdownFile}: ${path}`);
  });

  expect(markdownFiles).toContain('README.md');
  expect(deadLinks).toEqual([]);
});
