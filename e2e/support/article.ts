// Reads the cloud-configs of CoreOS's overview article, which examples/article reproduces verbatim.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export function readArticleConfig(name: string): { readonly file: string; readonly text: string } {
  const file = join(import.meta.dirname, '../../examples/article', name);
  return { file, text: readFileSync(file, 'utf8') };
}
