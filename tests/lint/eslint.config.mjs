// The rules for JavaScript that scripts/lint hands to eslint.
import js from '@eslint/js';
import globals from 'globals';
import typescript from 'typescript-eslint';

export default [
  js.configs.recommended,
  { languageOptions: { ecmaVersion: 2023, sourceType: 'module', globals: globals.node } },
  { files: ['core/web/console/*.js'], languageOptions: { sourceType: 'script', globals: globals.browser } },
  {
    files: ['**/*.jsx'],
    languageOptions: { parserOptions: { ecmaFeatures: { jsx: true } }, globals: globals.browser },
    // Without a React plugin, eslint does not see that JSX uses a component.
    rules: { 'no-unused-vars': ['error', { varsIgnorePattern: '^[A-Z]' }] },
  },
  ...typescript.configs.recommended.map((config) => ({ ...config, files: ['**/*.ts', '**/*.tsx'] })),
  { files: ['packaging/npm/*.js'], languageOptions: { sourceType: 'commonjs' } },
  { files: ['clients/js/src/**', 'core/web/console/*.mjs'], languageOptions: { globals: globals.browser } },
  { files: ['tests/e2e/browsers/**', 'tests/harness/**'], languageOptions: { globals: globals.browser } },
];
