// ESLint rules that reject what the oldest supported browser lacks, by MDN's compatibility data.
// assets/old_browsers/old_browsers.css tells older browsers so; change both together.
//
// The rules know names, not types. So a member is rejected only if every interface that has one of
// that name lacks it. `x.member?.()` and rules inside @supports count as checked.
import { createRequire } from 'node:module';

const data = createRequire(import.meta.url)('@mdn/browser-compat-data');
const BROWSER = 'safari_ios', VERSION = 16.4;

/* What the oldest browser lacks, and why we may use it. */
const allowed = {
  'assets/old_browsers/old_browsers.js replaces it': ['popover', 'showPopover', 'hidePopover', 'togglePopover',
    'beforetoggle', 'newState'],
  'assets/box/box.js replaces it': ['field-sizing'],
  'only a mouse needs it': ['cursor', 'resize', 'movementX', 'movementY', 'auxclick', 'wheel',
    'contextmenu'],
  'it only adds polish or speed': ['text-wrap', 'content-visibility', 'overflow-anchor',
    'scrollbar-width', 'scrollbar-color', 'scrollbar-gutter'],
  'it is for other browsers': ['forced-color-adjust', ':-moz-progress-bar', 'resume'],
  'iOS has nothing like it': ['beforeunload', 'pushsubscriptionchange'],
  'without it, iOS still opens the app': ['notificationclick'],
};
const exempt = new Set(Object.values(allowed).flat());

function isLacking(feature) {
  const support = feature?.__compat?.support[BROWSER];
  return !!support && ![support].flat().some(one => !one.prefix && !one.alternative_name &&
    !one.flags && parseFloat(String(one.version_added).replace('≤', '')) <= VERSION &&
    !(parseFloat(one.version_removed) <= VERSION && !one.partial_implementation));
}

const owners = { ...data.api, ...data.javascript.builtins, ...data.javascript.builtins.Intl };

/* For each name of a member or an event: do all of its owners lack it? */
const members = new Map();
for (const owner of Object.values(owners)) {
  for (const [name, feature] of Object.entries(owner)) {
    members.set(name, (members.get(name) ?? true) && isLacking(feature));
  }
}

/* Safari 16 rejects a whole selector with this, unless it is inside :is(). */
const BARE_POPOVER = /(?<!:is\():popover-open/;

/* Wraps the report of one rule. */
const rule = visitors => ({
  create: context => visitors(context, (node, name, isMissing) => {
    if (!isMissing || exempt.has(name)) return;
    context.report({ node, message: `iOS ${VERSION} lacks ${name}: scripts/browser-rules.mjs` });
  }),
});

const scripts = rule((context, check) => ({
  MemberExpression(node) {
    const { object, property: { name }, computed, parent } = node;
    if (computed || parent.optional) return;
    const owner = owners[object.name?.replace(/^./, first => first.toUpperCase())];
    const known = /^([A-Z]|navigator$|document$|window$)/.test(object.name) &&
      (owner?.[`${name}_static`] ?? owner?.[name]);
    // A plain word, such as `drop`, is more often a member of our own objects.
    if (known) check(node, name, isLacking(known));
    else if (/^on|[A-Z]/.test(name) && object.type !== 'ThisExpression')
      check(node, name, members.get(name) ?? members.get(`${name.slice(2)}_event`));
  },
  'CallExpression[arguments.0.type=Literal]'({ callee, arguments: [first] }) {
    const name = callee.name ?? callee.property?.name;
    if (name === 'addEventListener') check(first, first.value, members.get(`${first.value}_event`));
  },
  'ForOfStatement > ArrayExpression > Literal': node =>
    check(node, node.value, members.get(`${node.value}_event`)),
  'Literal, TemplateElement': node =>
    check(node, ':popover-open', BARE_POPOVER.test(context.sourceCode.getText(node))),
  'Literal[regex.flags=/v/]': node => check(node, 'the flag v', true),
  'Program:exit'(program) {
    const scope = context.sourceCode.getScope(program);
    const uses = [...scope.through, ...scope.variables.flatMap(one => one.references)];
    for (const { identifier } of uses) {
      const { name } = identifier;
      check(identifier, name, isLacking(owners[name] ?? data.api.Window[name]));
    }
  },
}));

const styles = rule((context, check) => {
  const { properties, selectors, types, 'at-rules': atRules } = data.css;
  const typeOf = name => types[name] ?? types.color[name] ?? types.image[name];
  let guards = 0, depth = 0, property;
  const use = (node, name, feature) => check(node, name, !guards && isLacking(feature));
  return {
    Atrule(node) {
      use(node, `@${node.name}`, atRules[node.name]);
      if (depth) use(node, 'nesting', selectors.nesting);
      if (node.name === 'supports') guards++;
    },
    'Atrule[name=supports]:exit'() { guards--; },
    Rule(node) { if (depth++) use(node, 'nesting', selectors.nesting); },
    'Rule:exit'() { depth--; },
    Feature: node => use(node, node.name, atRules.media[node.name]),
    'PseudoClassSelector, PseudoElementSelector': node => {
      const isFallback = node.name === 'popover-open' &&
        !BARE_POPOVER.test(context.sourceCode.getText(node, ':is('.length));
      if (!isFallback) use(node, `:${node.name}`, selectors[node.name]);
    },
    Declaration(node) {
      property = node.property;
      const hasPrefixed = context.sourceCode.getParent(node).children
        ?.some(other => other.property === `-webkit-${property}`);
      if (!hasPrefixed) use(node, property, properties[property]);
      // The parser leaves the value of a custom property as text.
      const text = context.sourceCode.getText(node.value);
      for (const [, name] of text.matchAll(/([a-z][\w-]*)\(/g)) use(node, `${name}()`, typeOf(name));
      if (/\(from /.test(text)) use(node, 'relative colours', types.color.rgb.relative_syntax);
    },
    'Value > Identifier'(node) {
      if (exempt.has(property) || isLacking(properties[property])) return;
      use(node, `${property}: ${node.name}`, properties[property]?.[node.name]);
    },
  };
});

export default { rules: { scripts, styles } };
