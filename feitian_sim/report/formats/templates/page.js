// Follows the system's theme on a screen, and prints in the light theme with all figures unfolded.
{
  const dark = matchMedia("screen and (prefers-color-scheme: dark)");
  const showTheme = () => (document.documentElement.dataset.theme = dark.matches ? "dark" : "light");
  showTheme();
  dark.addEventListener("change", showTheme);
  addEventListener("beforeprint", () => {
    document.documentElement.classList.add("printing");
    document.documentElement.dataset.theme = "light";
    for (const fold of document.querySelectorAll("details.figures")) fold.open = true;
  });
  addEventListener("afterprint", () => {
    document.documentElement.classList.remove("printing");
    showTheme();
  });
}
