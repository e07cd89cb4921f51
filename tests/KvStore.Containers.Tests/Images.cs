namespace KvStore.Containers;

/// <summary>The images of the tests. Each is built once, and named after its content, so no cluster has a stale copy.</summary>
internal static class Images
{
    /// <summary>The commit of the previous release.</summary>
    public const string PreviousRelease = "55845622";

    public const string PreviousVersion = "0.5.0";

    private static readonly Lazy<Task<string>> CurrentImage = new(() => Publish(
        "current",
        Target.Image is { } given
            ? $"docker image inspect --format '{{{{.Id}}}}' '{given}' > id"
            : $"docker build --iidfile id -f '{Programs.Root}/docker/Dockerfile' '{Programs.Root}'"));

    private static readonly Lazy<Task<string>> PreviousImage = new(() => Publish(
        "previous",
        $"git -C '{Programs.Root}' archive {PreviousRelease} | docker build --iidfile id -f docker/Dockerfile -"));

    private static readonly Lazy<Task<string>> LoadImage = new(async () => await Publish(
        "load",
        $"""
        printf 'FROM {await Current}:{Programs.Version}\nCOPY . /load\n' |
          docker build --iidfile id -f - '{Path.GetDirectoryName(Programs.Beside("KvStore.ContainerLoad"))}'
        """));

    /// <summary>The name of the checkout's image. All images have the current version as their tag.</summary>
    public static Task<string> Current => CurrentImage.Value;

    public static Task<string> Previous => PreviousImage.Value;

    /// <summary>The current image, with KvStore.ContainerLoad in /load.</summary>
    public static Task<string> Load => LoadImage.Value;

    /// <param name="kind">A part of the name.</param>
    /// <param name="build">Commands that write the image's id to the file <c>id</c>.</param>
    private static async Task<string> Publish(string kind, string build)
    {
        using var terminal = new Terminal($"image-{kind}");
        await terminal.Run(build);
        var id = (await terminal.Run("cat id")).Trim();
        var name = $"localhost/kvstore-{kind}-{id[^12..]}";
        await terminal.Run($"docker tag {id} {name}:{Programs.Version}");
        await terminal.Run($"{Target.LoadImage} {name}:{Programs.Version}");
        return name;
    }
}
