// SPDX-License-Identifier: BSD-3-Clause
// The theme styles a table, and lets it scroll on a narrow screen, only if it has this class. Nm is a manual's synopsis.
document.querySelectorAll("table:not(.Nm)").forEach((table) => table.classList.add("docutils"));

// A release's front page is at the root of the apt repository, whose address only the browser knows.
// The address becomes part of a command for root's shell, and a link can put anything into it: servers also deliver this
// page for paths such as /$(id)%2f../. So the placeholder stays unless every character is harmless.
const address = new URL(".", location).href.replace(/\/$/, "");
if (/^https?:\/\/[A-Za-z0-9._~:/-]+$/.test(address)) {
    for (const code of document.querySelectorAll("pre code")) {
        if (code.textContent.startsWith("URL=ADDRESS_OF_THIS_SITE")) {
            code.textContent = code.textContent.replace("ADDRESS_OF_THIS_SITE", address);
        }
    }
}
