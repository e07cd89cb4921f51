using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Fetches and installs the images of a <see cref="LogNode"/>. In a lossy world, both may be slow or fail.</summary>
internal sealed class NodeImages(LogWorld world, LogNode node)
{
    private MemoryLog? _fetched;
    private int _fetch;

    public int Begun { get; private set; }

    public int Installed { get; private set; }

    /// <summary>The time from the capture of an image to its arrival.</summary>
    public TimeSpan TransferTime { get; set; } = TimeSpan.FromMilliseconds(20);

    public bool FailsToFetch { get; set; }

    public bool FailsToInstall { get; set; }

    public void Perform(PartitionLog log, LogEffect effect)
    {
        var fetch = effect is LogEffect.InstallImage ? _fetch : ++_fetch;
        if (effect is LogEffect.FetchImage { Source: var source })
        {
            Begun++;
            world.Transmit(() => Capture(log, fetch, world[source]));
        }
        else if (effect is LogEffect.InstallImage) Install(log);
    }

    private void Capture(PartitionLog log, int fetch, LogNode source)
    {
        var fails = FailsToFetch || world.Cuts.Contains((source.Id, node.Id)) || IsUnlucky();
        var disk = fails ? null : source.ExportTo(node.Id);
        var image = disk is null ? null : LogImage.Of(disk);
        world.After(world.IsLossy ? world.Delay(TimeSpan.FromSeconds(0.5)) : TransferTime, () =>
        {
            if (node.Log != log || fetch != _fetch) return;
            _fetched = disk;
            node.Do((current, view) =>
            {
                if (current == log) log.OnImageFetched(image is null ? null : LogImage.Decode(image.Encode()), view);
            });
        });
    }

    private void Install(PartitionLog log)
    {
        if (FailsToInstall || IsUnlucky())
        {
            world.Transmit(() => node.Do((current, view) => Report(current, view, isDone: false)));
            return;
        }
        node.ReplaceRows(_fetched!, log, (current, view) => Report(current, view, isDone: true));

        void Report(PartitionLog current, LogView view, bool isDone)
        {
            if (current != log) return;
            if (isDone) Installed++;
            log.OnImageInstalled(isDone, view);
        }
    }

    private bool IsUnlucky() => world.IsLossy && world.Random.Next(8) == 0;
}
