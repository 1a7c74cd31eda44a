// Gives base images temporary names that BuildKit can resolve only locally. For a build through the Engine API,
// BuildKit queries the registry first, even for a digest, and uses a local image only if that request fails. An
// image on Docker Hub would thus replace a local image of the same name. The API has no option to change this.
import { randomUUID } from 'node:crypto';
import type { Engine } from './engine/engine.js';

/** The port is out of range, so a request fails without a connection. An IP address on loopback avoids DNS and proxies. */
const aliasRepository = '127.0.0.1:65536/corral-base';

export function isLocalAlias(reference: string): boolean {
  return reference.startsWith(`${aliasRepository}:`);
}

/** The aliases of one build. Disposal removes them. */
export class LocalAliases implements AsyncDisposable {
  readonly #engine: Engine;
  readonly #aliasesToRemove: string[] = [];

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Tags each image, and returns its alias under the same key. */
  async create(images: Readonly<Record<string, string>>): Promise<Record<string, string>> {
    const aliases: Record<string, string> = {};
    for (const [key, reference] of Object.entries(images)) {
      const image = this.#engine.docker.getImage(reference);
      const { RepoTags: tags, RepoDigests: digests } = await image.inspect();
      // The tag is unique, so that a concurrent build on the same image cannot remove it.
      const tag = randomUUID();
      await image.tag({ repo: aliasRepository, tag });
      const alias = `${aliasRepository}:${tag}`;
      // Removing the only name of an image would delete the image, as for a base that is given by its ID.
      if (tags.length + digests.length > 0) this.#aliasesToRemove.push(alias);
      aliases[key] = alias;
    }
    return aliases;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const alias of this.#aliasesToRemove) {
      try {
        await this.#engine.docker.getImage(alias).remove();
      } catch {
        // A leftover tag must not change the result of the build.
      }
    }
  }
}
