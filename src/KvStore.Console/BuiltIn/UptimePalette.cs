using System.Globalization;
using System.Runtime.InteropServices;
using Akka.Actor;
using Petabridge.Cmd.Host;

namespace Petabridge.Cmd.BuiltIn;

/// <summary>The <c>uptime</c> palette, which shows the process's uptime and resource use.</summary>
internal sealed class UptimePalette() : CommandPaletteHandler(Commands)
{
    public static readonly CommandDefinition Show = new CommandDefinitionBuilder()
        .WithName("show").WithDescription("Show how long this process has run, its versions, and what it uses.").Build();

    public static readonly CommandPalette Commands = new("uptime", [Show]);

    public override Props HandlerProps => Props.Create(() => new UptimeHandler());
}

/// <summary>Handles the <c>uptime</c> palette.</summary>
internal sealed class UptimeHandler : CommandHandlerActor
{
    public UptimeHandler() : base(UptimePalette.Commands) => Process(UptimePalette.Show.Name, _ => Sender.Say(Lines()));

    private static IEnumerable<string> Lines()
    {
        var up = Context.System.Uptime;
        return
        [
            $"up {up.Days} d {up.Hours} h {up.Minutes} min {up.Seconds} s",
            $"process {Environment.ProcessId}, {RuntimeInformation.FrameworkDescription}, {Environment.ProcessorCount} CPUs",
            $"memory {Environment.WorkingSet} bytes, of these {GC.GetTotalMemory(false)} on the managed heap",
            string.Create(CultureInfo.InvariantCulture, $"CPU time {Environment.CpuUsage.TotalTime.TotalSeconds:F1} s"),
        ];
    }
}
