using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Wire.Formats;

/// <summary>A node's status report: numbers 180 and 181.</summary>
internal static class ReportFormats
{
    private const int MaxTimes = 128;

    public static readonly MessageFormat[] All =
    [
        new MessageFormat<AskReport>(
            180, static (writer, message) => writer.Node(message.From), static (ref WireReader reader) => new(reader.Node())),
        new MessageFormat<Reported>(
            181,
            static (writer, message) =>
            {
                writer.Flag(message.Report is not null);
                if (message.Report is not null) Write(writer, message.Report);
            },
            static (ref WireReader reader) => new(reader.Flag() ? Read(ref reader) : null)),
    ];

    private static void Write(WireWriter writer, Report report)
    {
        var (disk, healing) = (report.Disk, report.Healing);
        Sums(writer, report.Start, report.Milliseconds);
        writer.Epoch(report.Epoch);
        Sums(writer, report.Staged, report.Requests.Failed);
        writer.List(report.Requests.Times, static (writer, count) => Sums(writer, count));
        Sums(writer, disk.Keys, disk.Bytes, disk.Free, disk.Total);
        writer.Flag(disk.IsFull);
        Sums(writer, disk.Damaged, disk.Incomplete);
        writer.List(healing.Hints, static (writer, hints) =>
        {
            writer.Node(hints.Node);
            Sums(writer, hints.Count);
        });
        Sums(writer, healing.Delivered, healing.Compared, healing.Repaired);
        writer.List(report.Unreachable, static (writer, node) => writer.Node(node));
        writer.List(report.Heartbeats, static (writer, heard) =>
        {
            writer.Node(heard.Node);
            writer.Number(heard.Count);
            Sums(writer, heard.Suspicion);
        });
        if (report.Received != default) Sums(writer, report.Received.Bytes, report.Received.Rate);
    }

    private static Report Read(ref WireReader reader) => new(
        (uint)reader.Number(uint.MaxValue), Sum(ref reader), reader.Epoch(), reader.Count(int.MaxValue),
        new RequestFigures(Sum(ref reader), reader.List(MaxTimes, 1, Sum)),
        new DiskFigures(
            Sum(ref reader), Sum(ref reader), Sum(ref reader), Sum(ref reader), reader.Flag(), Sum(ref reader), Sum(ref reader)),
        new HealingFigures(
            reader.List(
                WireLimits.MaxList, NodeId.Size, static (ref WireReader reader) => new HintsFor(reader.Node(), Sum(ref reader))),
            Sum(ref reader), Sum(ref reader), Sum(ref reader)),
        reader.List(Ring.MaxMembers, NodeId.Size, static (ref WireReader reader) => reader.Node()),
        reader.List(Ring.MaxMembers + 1, NodeId.Size, static (ref WireReader reader) =>
            new HeartbeatStatus(reader.Node(), reader.Number(), Sum(ref reader))))
    {
        Received = reader.HasMore ? new ReceivedImages(Sum(ref reader), Sum(ref reader)) : default,
    };

    private static void Sums(WireWriter writer, params ReadOnlySpan<long> sums)
    {
        foreach (var sum in sums) writer.Number((ulong)Math.Max(sum, 0));
    }

    private static long Sum(ref WireReader reader) => (long)reader.Number(long.MaxValue);
}
