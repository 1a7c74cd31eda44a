// Finds the small mutations that can be applied to a source file, and instruments the source with
// all of them at once. Each mutation has an ID, and has no effect until `MutationSwitch` activates
// it. One process can therefore test hundreds without reloading any code.
import { parseSync } from 'vite';

export type Mutation = {
  readonly id: number;
  readonly line: number;
  readonly lineText: string;
  /** The original text, which the mutation replaces with `to`. */
  readonly from: string;
  readonly to: string;
  /** The actual replacement, if `to` only describes a group of similar mutations that are reported as one. */
  readonly example: string | undefined;
};

type InstrumentedSource = { readonly mutations: readonly Mutation[]; readonly code: string };

type AstNode = { readonly type: string; readonly start: number; readonly end: number } & Readonly<
  Record<string, unknown>
>;

/**
 * How an AST node is used, which determines how it is mutated:
 * - `condition` is replaced with true and with false.
 * - `and-operand`, inside a condition, is replaced with true, but not with false.
 * - `or-operand`, inside a condition, is replaced with false, but not with true.
 * - `value` is passed on to other code, and may be mutated if it is a number or a boolean.
 * - `chain-link` is part of an optional chain such as `a?.b.c`, and cannot be mutated on its own.
 */
type NodeContext = 'condition' | 'and-operand' | 'or-operand' | 'value' | 'chain-link' | 'other';

const boundaryMutations = new Map([
  ['<', '<='],
  ['<=', '<'],
  ['>', '>='],
  ['>=', '>'],
]);
const arithmeticMutations = new Map([
  ['+', '-'],
  ['-', '+'],
  ['*', '/'],
  ['/', '*'],
  ['%', '*'],
  ['&', '|'],
  ['|', '&'],
  ['<<', '>>'],
  ['>>', '<<'],
  ['>>>', '<<'],
]);
const methodMutations = new Map([
  ['min', 'max'],
  ['max', 'min'],
  ['some', 'every'],
  ['every', 'some'],
]);
const valueNodeTypes = new Set([
  'AwaitExpression',
  'ChainExpression',
  'Identifier',
  'MemberExpression',
  'CallExpression',
  'BinaryExpression',
  'UnaryExpression',
]);
const comparisonPattern = /^([<>]=?|[!=]==?|in|instanceof)$/;
/**
 * Matches the TypeScript-only AST nodes that contain runtime code. All other TypeScript nodes are
 * types, and are skipped.
 */
const tsExpressionPattern =
  /^TS(AsExpression|NonNullExpression|SatisfiesExpression|ParameterProperty)$/;
const functionPattern = /Function|^MethodDefinition$|^PropertyDefinition$/;
/** Binding patterns, template strings and throw statements are not mutated. */
const skippedNodePattern = /^(ObjectPattern|ArrayPattern|TemplateLiteral|ThrowStatement)$/;
const loopPattern = /^(While|DoWhile|For|ForOf)Statement$/;
/** Log calls are not mutated, because no test should depend on them. */
const logMethodPattern = /^(debug|info|warn|error|log)$/;

/** Mutation IDs start at `firstId`, which must be positive, because ID 0 means no mutation. */
export function instrument(text: string, firstId: number): InstrumentedSource {
  const { program, errors } = parseSync('source.ts', text);
  if (errors[0] !== undefined) throw new Error(errors[0].message);
  return new Instrumenter(text, firstId).run(program as unknown as AstNode);
}

/** Adds a step counter to loops, so that a loop that a mutation has made infinite can be stopped. */
export function addStepCounters(text: string): string {
  const insertions: { readonly offset: number; readonly text: string }[] = [];
  const visit = (node: AstNode): void => {
    const body = node['body'] as AstNode | undefined;
    if (loopPattern.test(node.type) && body !== undefined) {
      const isBlock = body.type === 'BlockStatement';
      insertions.push({
        offset: isBlock ? body.start + 1 : body.start,
        text: `${isBlock ? '' : '{'}$mutation.step();`,
      });
      if (!isBlock) insertions.push({ offset: body.end, text: '}' });
    }
    for (const child of getChildren(node)) visit(child);
  };
  visit(parseSync('source.ts', text).program as unknown as AstNode);
  let code = '';
  let copiedUpTo = 0;
  for (const { offset, text: insertion } of insertions.sort((a, b) => a.offset - b.offset)) {
    code += text.slice(copiedUpTo, offset) + insertion;
    copiedUpTo = offset;
  }
  return code + text.slice(copiedUpTo);
}

class Instrumenter {
  readonly #text: string;
  readonly #mutations: Mutation[] = [];
  /**
   * The text to insert before and after nodes, by source offset. Outer nodes are visited first, so
   * their text encloses that of inner nodes.
   */
  readonly #before = new Map<number, string>();
  readonly #after = new Map<number, string>();
  /**
   * The property paths in the file, such as `core.log.lastIndex`, grouped by their root object. A
   * mutation can replace one path with another from its group. Paths on `this` are grouped per
   * class.
   */
  readonly #paths = new Map<string, Set<string>>();
  #classStart = 0;
  #nextId: number;

  constructor(text: string, firstId: number) {
    this.#text = text;
    this.#nextId = firstId;
  }

  run(program: AstNode): InstrumentedSource {
    this.#collectPaths(program, program);
    // Mutate only functions and instance fields. Code that runs once at module load cannot be
    // switched afterward.
    for (const node of getChildren(program)) this.#visitFunctions(node);
    const offsets = new Set([...this.#before.keys(), ...this.#after.keys()]);
    let code = '';
    let copiedUpTo = 0;
    for (const offset of [...offsets].sort((a, b) => a - b)) {
      code += this.#text.slice(copiedUpTo, offset);
      code += (this.#after.get(offset) ?? '') + (this.#before.get(offset) ?? '');
      copiedUpTo = offset;
    }
    return { mutations: this.#mutations, code: code + this.#text.slice(copiedUpTo) };
  }

  #collectPaths(node: AstNode, parent: AstNode): void {
    const isPartOfPathOrCall = parent.type === 'MemberExpression' || parent['callee'] === node;
    const leave = this.#enterScope(node);
    if (!isPartOfPathOrCall && isPath(node)) {
      const paths = this.#getSiblingPaths(node);
      paths.add(this.#getText(node));
      this.#paths.set(this.#getRootKey(node), paths);
    }
    for (const child of getChildren(node)) this.#collectPaths(child, node);
    leave();
  }

  /**
   * Tracks the class that encloses `node`, because each class has its own private fields. Returns a
   * function to call when leaving the node.
   */
  #enterScope(node: AstNode): () => void {
    const outer = this.#classStart;
    if (node.type === 'ClassBody') this.#classStart = node.start;
    return () => (this.#classStart = outer);
  }

  #getSiblingPaths(path: AstNode): Set<string> {
    return this.#paths.get(this.#getRootKey(path)) ?? new Set();
  }

  #getRootKey(path: AstNode): string {
    const root = this.#getText(path).split('.')[0] ?? '';
    return root === 'this' ? `this ${this.#classStart}` : root;
  }

  #visitFunctions(node: AstNode): void {
    if (node.type.startsWith('TS') && !tsExpressionPattern.test(node.type)) return;
    const leave = this.#enterScope(node);
    if (functionPattern.test(node.type) && node['static'] !== true) this.#visit(node, 'other');
    else for (const child of getChildren(node)) this.#visitFunctions(child);
    leave();
  }

  #visit(node: AstNode, context: NodeContext): void {
    if (node.type.startsWith('TS') && !tsExpressionPattern.test(node.type)) return;
    if (skippedNodePattern.test(node.type) || (node.type === 'NewExpression' && isError(node)))
      return;
    // Skip `satisfies never`, which marks code that the types make unreachable.
    if ((node['typeAnnotation'] as AstNode | undefined)?.type === 'TSNeverKeyword') return;
    if (context !== 'chain-link') this.#mutate(node, context);
    const leave = this.#enterScope(node);
    const contexts = new Map(getChildContexts(node, context));
    for (const child of getChildren(node)) {
      if (this.#isMessage(node, child)) continue;
      if (node.type === 'Property' && child === node['key']) continue;
      this.#visit(child, contexts.get(child) ?? 'other');
    }
    leave();
  }

  /** Whether `child` is part of a log call, or the message of an `invariant()` call. Such code is not mutated. */
  #isMessage(node: AstNode, child: AstNode): boolean {
    if (node.type !== 'CallExpression') return false;
    if (isInvariant(node)) return asNodes(node['arguments']).indexOf(child) > 0;
    return logMethodPattern.test(this.#getMethodName(node));
  }

  #mutate(node: AstNode, context: NodeContext): void {
    switch (node.type) {
      case 'ExpressionStatement':
        this.#mutateStatement(node, node['expression'] as AstNode);
        return;
      case 'ContinueStatement':
        this.#addRemoval(node);
        return;
      case 'ReturnStatement':
        if (node['argument'] === null) this.#addRemoval(node);
        return;
      case 'Property':
        this.#expandShorthand(node);
        return;
      default:
        this.#mutateExpression(node, context);
    }
  }

  #mutateStatement(node: AstNode, expression: AstNode): void {
    if (node['directive'] !== undefined && node['directive'] !== null) return;
    if (expression.type === 'CallExpression') {
      const isSuper = (expression['callee'] as AstNode).type === 'Super';
      if (isSuper || logMethodPattern.test(this.#getMethodName(expression))) return;
    }
    this.#addRemoval(node);
  }

  #addRemoval(node: AstNode): void {
    this.#wrap(node, `{if(!${this.#addCondition(node, '')}){`, '}}');
  }

  #mutateExpression(node: AstNode, context: NodeContext): void {
    const replacements = this.#listReplacements(node, context);
    if (replacements.length > 0) {
      const cases = replacements.map((to) => `${this.#addCondition(node, to)}?(${to}):`);
      this.#wrap(node, `(${cases.join('')}(`, '))');
    }
    if (context === 'value' && this.#mayBeNumberOrBoolean(node)) this.#mutateValue(node);
  }

  #listReplacements(node: AstNode, context: NodeContext): readonly string[] {
    const replacements: string[] = [];
    const { type } = node;
    const operator = String(node['operator']);
    const isLiteral = type === 'Literal';
    if (!isLiteral && (context === 'condition' || context === 'and-operand'))
      replacements.push('true');
    if (!isLiteral && (context === 'condition' || context === 'or-operand'))
      replacements.push('false');
    if (type === 'LogicalExpression' && (context === 'value' || context === 'other')) {
      replacements.push(this.#getText(node['left']), this.#getText(node['right']));
    }
    if (type === 'BinaryExpression') {
      const replacement =
        boundaryMutations.get(operator) ??
        (this.#isStringConcatenation(node) ? undefined : arithmeticMutations.get(operator));
      if (replacement !== undefined) {
        replacements.push(
          `${this.#getText(node['left'])} ${replacement} ${this.#getText(node['right'])}`,
        );
      }
    }
    if (type === 'CallExpression') replacements.push(...this.#listCallReplacements(node));
    return replacements;
  }

  #listCallReplacements(node: AstNode): readonly string[] {
    const callee = node['callee'] as AstNode;
    const replacement = methodMutations.get(this.#getMethodName(node));
    if (callee.type !== 'MemberExpression' || callee['optional'] === true) return [];
    const object = this.#getText(callee['object']);
    const rest = this.#text.slice((callee['property'] as AstNode).end, node.end);
    if (replacement !== undefined) return [`${object}.${replacement}${rest}`];
    return this.#getMethodName(node) === 'filter' ? [object] : [];
  }

  /**
   * Numbers are mutated by ±1 and booleans are negated. The type is often unknown until run time,
   * so this also accepts variables, properties and calls. Number literals and arithmetic are
   * excluded.
   */
  #mayBeNumberOrBoolean(node: AstNode): boolean {
    if (node.type === 'Literal') return typeof node['value'] === 'boolean';
    if (node.type === 'BinaryExpression') return comparisonPattern.test(String(node['operator']));
    if (node.type === 'UnaryExpression') return node['operator'] === '!';
    return valueNodeTypes.has(node.type) && this.#getText(node) !== 'undefined';
  }

  #mutateValue(node: AstNode): void {
    const text = this.#getText(node);
    const incrementId = this.#register(node, `${text} + 1`);
    const decrementId = valueNodeTypes.has(node.type)
      ? this.#register(node, `${text} - 1`)
      : incrementId;
    const paths = isPath(node)
      ? [...this.#getSiblingPaths(node)].filter((path) => path !== text)
      : [];
    const to = `another number of ${text.split('.')[0] ?? ''}`;
    const ids = paths.map((path) => this.#register(node, to, path));
    const siblingArgs =
      ids.length === 0 ? '' : `,${ids[0] ?? 0},${ids.length},()=>[${paths.join()}]`;
    this.#wrap(node, `$mutation.value(${incrementId},${decrementId},`, `${siblingArgs})`);
  }

  #expandShorthand(node: AstNode): void {
    const value = node['value'] as AstNode;
    if (node['shorthand'] !== true || value.type !== 'Identifier') return;
    this.#append(this.#before, node.start, `${this.#getText(value)}: `);
  }

  #isStringConcatenation(node: AstNode): boolean {
    const sides = [node['left'], node['right']] as readonly AstNode[];
    return sides.some(
      (side) =>
        side.type === 'TemplateLiteral' ||
        (side.type === 'Literal' && typeof side['value'] === 'string') ||
        (side.type === 'BinaryExpression' && this.#isStringConcatenation(side)),
    );
  }

  #getMethodName(call: AstNode): string {
    const callee = call['callee'] as AstNode;
    return callee.type === 'MemberExpression' ? this.#getText(callee['property']) : '';
  }

  #getText(node: unknown): string {
    const { start, end } = node as AstNode;
    return this.#text.slice(start, end);
  }

  #addCondition(node: AstNode, to: string): string {
    return `$mutation.isActive(${this.#register(node, to)})`;
  }

  #register(node: AstNode, to: string, example?: string): number {
    const id = this.#nextId;
    this.#nextId += 1;
    const line = this.#text.slice(0, node.start).split('\n').length;
    const lineText = collapseWhitespace(this.#text.split('\n')[line - 1] ?? '');
    this.#mutations.push({
      id,
      line,
      lineText,
      from: collapseWhitespace(this.#getText(node)),
      to: collapseWhitespace(to),
      example,
    });
    return id;
  }

  #wrap(node: AstNode, before: string, after: string): void {
    this.#append(this.#before, node.start, before);
    this.#after.set(node.end, after + (this.#after.get(node.end) ?? ''));
  }

  #append(insertions: Map<number, string>, offset: number, text: string): void {
    insertions.set(offset, (insertions.get(offset) ?? '') + text);
  }
}

/** Children that are not listed have the context `other`. */
function getChildContexts(
  node: AstNode,
  context: NodeContext,
): readonly (readonly [unknown, NodeContext])[] {
  const child = (key: string, childContext: NodeContext): readonly [unknown, NodeContext] => [
    node[key],
    childContext,
  ];
  switch (node.type) {
    case 'IfStatement':
    case 'WhileStatement':
    case 'DoWhileStatement':
    case 'ForStatement':
      return [child('test', 'condition')];
    case 'ConditionalExpression':
      return [
        child('test', 'condition'),
        child('consequent', context),
        child('alternate', context),
      ];
    case 'LogicalExpression':
      return getOperandContexts(node, context).map((childContext, index) =>
        child(index === 0 ? 'left' : 'right', childContext),
      );
    case 'ParenthesizedExpression':
    case 'TSAsExpression':
    case 'TSNonNullExpression':
    case 'TSSatisfiesExpression':
      return [child('expression', context)];
    case 'ChainExpression':
      return [child('expression', 'chain-link')];
    case 'MemberExpression':
      return context === 'chain-link' ? [child('object', 'chain-link')] : [];
    case 'ReturnStatement':
      return [child('argument', 'value')];
    case 'ArrowFunctionExpression':
      return [child('body', 'value')];
    case 'Property':
      return [child('value', 'value')];
    case 'VariableDeclarator':
      return [child('init', 'value')];
    case 'AssignmentExpression':
      return [child('right', 'value')];
    case 'CallExpression':
      return [
        ...(context === 'chain-link' ? [child('callee', 'chain-link')] : []),
        ...asNodes(node['arguments']).map((argument) => [argument, 'value'] as const),
      ];
    default:
      return [];
  }
}

function getOperandContexts(
  node: AstNode,
  context: NodeContext,
): readonly [NodeContext, NodeContext] {
  const operator = node['operator'];
  const isCondition =
    context === 'condition' || context === 'and-operand' || context === 'or-operand';
  if (operator === '??' || !isCondition) return ['other', context === 'value' ? 'value' : 'other'];
  return operator === '&&' ? ['and-operand', 'and-operand'] : ['or-operand', 'or-operand'];
}

function getChildren(node: AstNode): readonly AstNode[] {
  return Object.values(node)
    .flat()
    .filter((value): value is AstNode => typeof (value as AstNode | null)?.type === 'string');
}

/** Whether the node is a chain of plain property names, such as `core.log.lastIndex`. */
function isPath(node: AstNode): boolean {
  if (node.type !== 'MemberExpression' || node['computed'] === true || node['optional'] === true)
    return false;
  const object = node['object'] as AstNode;
  return object.type === 'Identifier' || object.type === 'ThisExpression' || isPath(object);
}

function asNodes(value: unknown): readonly AstNode[] {
  return value as readonly AstNode[];
}

function isInvariant(call: AstNode): boolean {
  return (call['callee'] as AstNode)['name'] === 'invariant';
}

function isError(node: AstNode): boolean {
  return /Error$/.test(String((node['callee'] as AstNode)['name']));
}

function collapseWhitespace(text: string): string {
  return text.replace(/\s+/g, ' ').trim();
}
