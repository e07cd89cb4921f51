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
        new MessageFormat<AskReport>(180, WriteAsk, ReadAsk),
        new MessageFormat<Reported>(181, WriteReported, ReadReported),
    ];

    private static void WriteAsk(WireWriter writer, AskReport ask)
    {
        writer.Node(ask.From);
        if (ask is { HistoryAfter: null, SlowCommands: 0 }) return;
        WriteOptional(writer, ask.HistoryAfter);
        writer.Count(ask.SlowCommands);
    }

    private static AskReport ReadAsk(ref WireReader reader)
    {
        var ask = new AskReport(reader.Node());
        if (!reader.HasMore) return ask;
        return ask with { HistoryAfter = ReadOptional(ref reader), SlowCommands = reader.Count(MaxSlowCommands) };
    }

    private static void WriteReported(WireWriter writer, Reported reported)
    {
        writer.Flag(reported.Report is not null);
        if (reported.Report is not { } report) return;
        Write(writer, report);
        if (report.Process is null) return;
        WriteProcess(writer, report.Process);
        writer.List(reported.History, WriteSample);
        writer.Flag(reported.SlowLog is not null);
        if (reported.SlowLog is not { } log) return;
        WriteOptional(writer, log.SlowerThan);
        writer.List(log.Commands, WriteCommand);
    }

    private static Reported ReadReported(ref WireReader reader)
    {
        if (!reader.Flag()) return new Reported(null);
        var report = Read(ref reader);
        if (!reader.HasMore) return new Reported(report);
        return new Reported(report with { Process = ReadProcess(ref reader) })
        {
            History = reader.List(MaxSamples, 1, ReadSample),
            SlowLog = reader.Flag()
                ? new SlowLogExcerpt(ReadOptional(ref reader), reader.List(MaxSlowCommands, 1, ReadCommand))
                : null,
        };
    }

    private static void Write(WireWriter writer, Report report)
    {
        var disk = report.Disk;
        var healing = report.Healing;
        Sums(writer, report.Start, report.Milliseconds);
        writer.Epoch(report.Epoch);
        Sums(writer, report.Staged);
        WriteRequests(writer, report.Requests);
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
        if (report.Received != default || report.Process is not null) Sums(writer, report.Received.Bytes, report.Received.Rate);
    }

    private static Report Read(ref WireReader reader) => new(
        (uint)reader.Number(uint.MaxValue), Sum(ref reader), reader.Epoch(), reader.Count(int.MaxValue),
        ReadRequests(ref reader),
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

    private static void WriteRequests(WireWriter writer, RequestFigures requests)
    {
        Sums(writer, requests.Failed);
        writer.List(requests.Times, static (writer, count) => Sums(writer, count));
    }

    private static RequestFigures ReadRequests(ref WireReader reader) => new(Sum(ref reader), reader.List(MaxTimes, 1, Sum));

    private static void WriteProcess(WireWriter writer, ProcessFigures process) =>
        Sums(writer, process.CpuMilliseconds, process.Processors, process.MemoryBytes);

    private static ProcessFigures ReadProcess(ref WireReader reader) =>
        new(Sum(ref reader), reader.Count(int.MaxValue), Sum(ref reader));

    private static void WriteSample(WireWriter writer, HistorySample sample)
    {
        Sums(writer, sample.At, sample.Milliseconds);
        WriteRequests(writer, sample.Requests);
        WriteProcess(writer, sample.Process);
    }

    private static HistorySample ReadSample(ref WireReader reader) =>
        new(Sum(ref reader), Sum(ref reader), ReadRequests(ref reader), ReadProcess(ref reader));

    private static void WriteCommand(WireWriter writer, SlowCommand command)
    {
        Sums(writer, command.At, command.Microseconds);
        writer.List(command.Words, static (writer, word) => writer.Bytes(word.Span));
        writer.Text(command.Client);
        writer.Text(command.ClientName);
    }

    private static SlowCommand ReadCommand(ref WireReader reader) => new(
        Sum(ref reader), Sum(ref reader),
        reader.List(MaxWords, 1, static (ref WireReader reader) => (ReadOnlyMemory<byte>)reader.CopyOfBytes(MaxWordBytes)),
        reader.Text(), reader.Text());

    private static void WriteOptional(WireWriter writer, long? number)
    {
        writer.Flag(number is not null);
        if (number is { } present) Sums(writer, present);
    }

    private static long? ReadOptional(ref WireReader reader) => reader.Flag() ? Sum(ref reader) : null;

    private static void Sums(WireWriter writer, params ReadOnlySpan<long> sums)
    {
        foreach (var sum in sums) writer.Number((ulong)Math.Max(sum, 0));
    }

    private static long Sum(ref WireReader reader) => (long)reader.Number(long.MaxValue);
}
