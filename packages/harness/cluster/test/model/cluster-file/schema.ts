// Derives the JSON Schema of a cluster file from the table of options.
import { fileOptions } from '../../../src/model/cluster-file/keys.js';
import type { ClusterOption } from '../../../src/model/plan/options.js';

/** Returns the contents of docs/corral.schema.json. */
export function buildSchema(): object {
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'A Corral cluster file',
    type: 'object',
    additionalProperties: false,
    properties: Object.fromEntries(fileOptions.map((option) => [option.flag, describeKey(option)])),
  };
}

function describeKey({ shape, schema, key }: ClusterOption): object {
  const description = key?.description;
  // A list may also be written as its only item.
  if (shape === 'list') return { description, anyOf: [{ type: 'array', items: schema }, schema] };
  if (shape === 'map') return { description, type: 'object', additionalProperties: schema };
  return { description, ...schema };
}
