/** Checks that this build reads what each release wrote (docs/reference/compatibility.md). */
package dev.grapevine.compatibility;
