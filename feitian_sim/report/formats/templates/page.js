// Follows the system's theme on a screen, and prints in the light theme with everything unfolded.
{
  const dark = matchMedia("screen and (prefers-color-scheme: dark)");
  const showTheme = () => (document.documentElement.dataset.theme = dark.matches ? "dark" : "light");
  showTheme();
  dark.addEventListener("change", showTheme);
  let folded = [];
  addEventListener("beforeprint", () => {
    document.documentElement.classList.add("printing");
    document.documentElement.dataset.theme = "light";
    folded.push(...document.querySelectorAll("details:not([open])"));
    for (const fold of folded) fold.open = true;
  });
  addEventListener("afterprint", () => {
    document.documentElement.classList.remove("printing");
    for (const fold of folded) fold.open = false;
    folded = [];
    showTheme();
  });
}

// Saves a figure's file from the copy in the page. Without a copy, the link leads to the file in the results folder.
addEventListener("click", async (event) => {
  const name = event.target.closest(".save a")?.download;
  const packed = name && JSON.parse(document.getElementById("packed-files").textContent)[name];
  if (!packed) return;
  event.preventDefault();
  const bytes = Uint8Array.from(atob(packed), (character) => character.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  // Firefox would also open a file of a type that it can show.
  const file = await new Response(stream, { headers: { "Content-Type": "application/octet-stream" } }).blob();
  Object.assign(document.createElement("a"), { href: URL.createObjectURL(file), download: name }).click();
});
