using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Akka.Hosting.Logging;

namespace KvStore.Hosting;

/// <summary>
/// The default logger of an actor system with a node: it writes to the host's <c>ILogger</c> instead of the console. Akka.NET
/// creates this actor, unless the application has chosen its own loggers.
/// </summary>
internal sealed class HostLogger : LoggerFactoryLogger
{
    private const string Loggers = "akka.loggers";

    private static readonly string Name = $"{typeof(HostLogger).FullName}, {typeof(HostLogger).Assembly.GetName().Name}";

    private readonly LogFilterEvaluator _filter = Context.System.Settings.LogFilter;

    /// <summary>Adds it as a fallback, so that the application's loggers replace it and no line is logged twice.</summary>
    public static void AddTo(AkkaConfigurationBuilder builder) => builder
        .AddHocon($"{Loggers} = [\"{Name}\"]", HoconAddMode.Append)
        .StartActors((ActorSystem system, IActorRegistry _) => WarnOfHiddenLoggers(system, builder.Current()));

    /// <summary>Applies the application's log filter, as Akka.NET's console logger does. The base class ignores it.</summary>
    protected override void Log(LogEvent log, ActorPath path)
    {
        if (_filter.ShouldTryKeepMessage(log, out _)) base.Log(log, path);
    }

    /// <summary>HOCON that is appended later ranks below this default, and Akka.Hosting has no lower rank to give it.</summary>
    private static void WarnOfHiddenLoggers(ActorSystem system, Config config)
    {
        if (!system.Settings.Loggers.Contains(Name)) return;
        string[] defaults = [Name, typeof(DefaultLogger).FullName!];
        for (var layer = config; layer is not null; layer = layer.Fallback)
        {
            if (layer.GetStringList(Loggers, []).Except(defaults).FirstOrDefault() is not { } hidden) continue;
            system.Log.Warning(
                "The logger {0} is not used, because its HOCON was appended after WithKvStore, which logs to ILogger by default. "
                + "Add that HOCON before WithKvStore, or with HoconAddMode.Prepend.", hidden);
            return;
        }
    }
}
