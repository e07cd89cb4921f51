using System.Diagnostics;
using System.Globalization;

namespace KvStore.Benchmarks.Journals;

/// <summary>A <see cref="JournalWorker"/> in a child process, which ends when this one does.</summary>
internal sealed class WorkerProcess(string kind, string settings) : IDisposable
{
    private readonly Process _process = Process.Start(
        new ProcessStartInfo("dotnet", [typeof(WorkerProcess).Assembly.Location, JournalWorker.Command, kind, settings])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

    /// <summary>Returns the next answer, which is at first that the worker is ready. Other output is its log.</summary>
    public double[] Read()
    {
        while (_process.StandardOutput.ReadLine() is { } line)
        {
            if (line.Split(' ') is ["=", .. var numbers])
                return Array.ConvertAll(numbers, number => double.Parse(number, CultureInfo.InvariantCulture));
            Console.Error.WriteLine(line);
        }
        throw new IOException($"The {kind} worker has ended.");
    }

    public double[] Ask(string step)
    {
        _process.StandardInput.WriteLine(step);
        return Read();
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
